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

	"github.com/witan-kv/witan/store/backup"
)

// listedKeys is the size of the directory at listPath.
const listedKeys = 100

// measureRestore replaces the data of a single member with a generated backup, which is far quicker
// than a PUT for each key. It measures the time of witan restore, in seconds.
func measureRestore(ctx context.Context, t *target, u turn) (sample, error) {
	m, file := t.Members[0], filepath.Join(t.dir, "keys.wbk")
	if err := errors.Join(t.Kill(), m.Wipe(), writeBackup(file, u.keys, u.valueSize)); err != nil {
		return sample{}, err
	}
	started := time.Now()
	out, err := exec.CommandContext(ctx, t.product.binary, "restore", "--from", file, "--data-dir", m.DataDir, "--name", m.Name,
		"--initial-cluster", m.Initial, "--initial-advertise-peer-urls", m.Peer, "--groups", fmt.Sprint(t.groups)).CombinedOutput()
	if err != nil {
		return sample{}, fmt.Errorf("restore: %w: %s", err, out)
	}
	s := sample{Cost: time.Since(started).Seconds()}
	t.keys = u.keys
	return s, errors.Join(os.Remove(file), t.start(ctx))
}

// writeBackup writes a backup with the keys 1 to n at keyPath, and listedKeys keys in listPath.
func writeBackup(path string, n, valueSize int) (err error) {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	const directories = 10
	w, err := backup.NewWriter(file, backup.Info{ClusterID: 1, Index: uint64(n + listedKeys + directories + 1), Groups: 1, Time: time.Now()})
	if err != nil {
		return err
	}
	var index uint64
	add := func(key string, dir bool) {
		index++
		node := backup.Node{Key: key, Dir: dir, CreatedIndex: index, ModifiedIndex: index}
		if !dir {
			node.Value = randomValue(valueSize)
		}
		if err == nil {
			err = w.Add(&node)
		}
	}
	// A backup is ordered by the length of the parent's key, then by key.
	for d := range directories {
		add(fmt.Sprint("/bench-", d), true)
	}
	add(listPath, true)
	for i := range listedKeys {
		add(fmt.Sprintf("%s/key-%0*d", listPath, numberDigits, i+1), false)
	}
	for d := range directories {
		for i := cmp.Or(d, directories); i <= n; i += directories {
			add(fmt.Sprintf("/bench-%d/key-%0*d", d, numberDigits, i), false)
		}
	}
	if err != nil {
		return err
	}
	return w.Finish()
}
