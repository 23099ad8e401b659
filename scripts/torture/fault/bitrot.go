package fault

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// bitRotFaults damage the files of a member while it is down.
func bitRotFaults() family {
	return family{
		name: "bit-rot",
		possible: func(c *harness.Config) error {
			switch {
			case c.Kind != procs.Witan:
				return errors.New("only the data files of witan are known")
			case c.Members < 3:
				return errors.New("a single member cannot recover lost data from a peer")
			}
			return nil
		},
		kinds: []kind{{name: "bit-rot", weight: 4, low: time.Second, high: 3 * time.Second, inject: injectBitRot}},
	}
}

// injectBitRot kills a member, damages one of its files and restarts it. The member must either
// serve correct data or exit with advice. If it exits, it is wiped and replaces itself.
func injectBitRot(ctx context.Context, nem *Nemesis) (healFunc, error) {
	if nem.recovering != nil {
		return nil, errSkipped
	}
	m, err := nem.reserve("bit-rot")
	if err != nil {
		return nil, err
	}
	old, err := ownID(ctx, m)
	if err != nil || old == "" { // the member is starting or partitioned
		nem.release(m)
		return nil, errSkipped
	}
	if err := m.Kill(); err != nil {
		return nil, err
	}
	file, damage := FileKinds()[nem.rng.IntN(len(FileKinds()))], Damages()[nem.rng.IntN(len(Damages()))]
	damaged, what, err := DamageFile(nem.rng, m, &file, &damage)
	if err != nil {
		return nil, err
	}
	if !damaged {
		nem.release(m)
		return nil, errors.Join(m.Start(), errSkipped)
	}
	nem.Logf("bit rot on %s: %s", m.Name, what)
	nem.recovering = m
	tail, err := m.Tail()
	if err != nil {
		return nil, err
	}
	if err := m.Start(); err != nil {
		return nil, err
	}
	wiped := false
	return func(ctx context.Context) error {
		if !m.Running() {
			if wiped {
				return fmt.Errorf("%s exited while it replaced itself", m.Name)
			}
			if err := CheckExit(ctx, nem.Run, m, tail, DamageReasons()); err != nil {
				return err
			}
			nem.Report.Count("damaged members that refused", 1)
			wiped = true
			return errors.Join(RestartEmpty(nem.Run, m), errNotYet)
		}
		id, err := ownID(ctx, m)
		hasNewID := id != old
		if err != nil || id == "" || hasNewID != wiped || !nem.VotesEverywhere(ctx, m, id) || !serves(ctx, m) {
			return errNotYet
		}
		nem.recovering = nil
		nem.release(m)
		return nil
	}, nil
}

func serves(ctx context.Context, m *procs.Member) bool {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return m.Ready(ctx) == nil
}

// DamageReasons returns the advice that a member may give when it refuses to run on damaged data.
func DamageReasons() []string {
	return []string{"remove the member", "remove this member", "restore it from a copy", "restore a backup"}
}

// DamageFile damages a random file of the given kind. m must be down. damaged is false if there is
// no such file or it did not change. what describes the damage.
func DamageFile(rng *rand.Rand, m *procs.Member, file *FileKind, damage *Damage) (damaged bool, what string, err error) {
	files, err := file.files(m.DataDir)
	if err != nil || len(files) == 0 {
		return false, "", err
	}
	path := files[rng.IntN(len(files))]
	damaged, err = damage.applyTo(rng, path)
	rel, relErr := filepath.Rel(m.DataDir, path)
	return damaged, fmt.Sprintf("%s, %s (%s)", file.Name, damage.name, rel), errors.Join(err, relErr)
}

// Damage is one way to damage a file.
type Damage struct {
	name string
	// apply returns the new contents, or nil to delete the file. The server reads only b[:used].
	apply func(rng *rand.Rand, b []byte, used int) []byte
}

// Damages returns all ways to damage a file.
func Damages() []Damage {
	flips := func(one int) func(*rand.Rand, []byte, int) []byte {
		return func(rng *rand.Rand, b []byte, used int) []byte {
			for range max(1, used/one) {
				b[rng.IntN(max(1, used))] ^= 1 << rng.IntN(8)
			}
			return b
		}
	}
	return []Damage{
		{"one bit", flips(1 << 40)},
		{"one byte in 100,000", flips(100_000)},
		{"one byte in 1,000", flips(1_000)},
		{"cut", func(rng *rand.Rand, b []byte, used int) []byte {
			return b[:max(0, min(len(b), used)-1-rng.IntN(1023))]
		}},
		{"zeros", func(rng *rand.Rand, b []byte, used int) []byte {
			at := rng.IntN(max(1, used)) &^ 4095
			clear(b[at:min(at+4096, len(b))])
			return b
		}},
		{"gone", func(*rand.Rand, []byte, int) []byte { return nil }},
	}
}

// applyTo damages a file and reports whether it changed.
func (d *Damage) applyTo(rng *rand.Rand, path string) (bool, error) {
	before, err := os.ReadFile(path)
	if err != nil {
		return false, fmt.Errorf("damage: %w", err)
	}
	used := len(bytes.TrimRight(before, "\x00")) // preallocated space is not read
	if filepath.Ext(path) == ".log" {
		used = logEnd(path, before)
	}
	after := d.apply(rng, bytes.Clone(before), used)
	if after == nil {
		err = os.Remove(path)
	} else {
		err = os.WriteFile(path, after, 0o600)
	}
	if err != nil {
		return false, fmt.Errorf("damage: %w", err)
	}
	now, err := os.ReadFile(path)
	if err != nil && (after != nil || !errors.Is(err, fs.ErrNotExist)) {
		return false, fmt.Errorf("damage: %w", err)
	}
	return err != nil || !bytes.Equal(before, now), nil
}
