package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/store/backup"
)

// listedKeys is the size of the directory at listPath.
const listedKeys = 100

// contents describes a backup.
type contents struct {
	nodes, valueSize int
	// each adds the nodes in the order of a backup: by the length of the parent's key, then by key.
	each func(add func(key string, dir bool))
}

// measureRestore measures the time of witan restore, in seconds. The backup has the keys 1 to u.keys
// at keyPath, and listedKeys keys in listPath.
func measureRestore(ctx context.Context, t *target, u turn) (sample, error) {
	const directories = 10
	t.keys = u.keys
	took, err := t.restore(ctx, contents{nodes: u.keys + listedKeys + directories + 1, valueSize: u.valueSize, each: func(add func(string, bool)) {
		for d := range directories {
			add(fmt.Sprint("/bench-", d), true)
		}
		add(listPath, true)
		for i := range listedKeys {
			add(fmt.Sprintf("%s/key-%0*d", listPath, numberDigits, i+1), false)
		}
		for d := range directories {
			for i := cmp.Or(d, directories); i <= u.keys; i += directories {
				add(fmt.Sprintf("/bench-%d/key-%0*d", d, numberDigits, i), false)
			}
		}
	}})
	return sample{Cost: took.Seconds()}, err
}

// restore replaces the data of a single member with a generated backup, which is far quicker than a
// PUT for each key. It returns the time that witan restore took.
func (t *target) restore(ctx context.Context, c contents) (time.Duration, error) {
	m, file := t.Members[0], filepath.Join(t.dir, "keys.wbk")
	if err := errors.Join(t.Kill(), m.Wipe(), writeBackup(file, c)); err != nil {
		return 0, err
	}
	started := time.Now()
	if err := t.restoreMember(ctx, m, file); err != nil {
		return 0, err
	}
	took := time.Since(started)
	return took, errors.Join(os.Remove(file), t.start(ctx))
}

func (t *target) restoreMember(ctx context.Context, m *procs.Member, file string) error {
	out, err := exec.CommandContext(ctx, t.product.binary, t.restoreArgs(m, file)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("restore: %w: %s", err, out)
	}
	return nil
}

func (t *target) restoreArgs(m *procs.Member, from string) []string {
	return []string{"restore", "--from", from, "--data-dir", m.DataDir, "--name", m.Name,
		"--initial-cluster", m.Initial, "--initial-advertise-peer-urls", m.Peer, "--groups", fmt.Sprint(t.groups)}
}

func writeBackup(path string, c contents) (err error) {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	w, err := backup.NewWriter(file, backup.Info{ClusterID: 1, Index: uint64(c.nodes), Groups: 1, Time: time.Now()})
	if err != nil {
		return err
	}
	var index uint64
	c.each(func(key string, dir bool) {
		index++
		node := backup.Node{Key: key, Dir: dir, CreatedIndex: index, ModifiedIndex: index}
		if !dir {
			node.Value = randomValue(c.valueSize)
		}
		if err == nil {
			err = w.Add(&node)
		}
	})
	if err != nil {
		return err
	}
	return w.Finish()
}
