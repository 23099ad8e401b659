package main

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/witan-kv/witan/scripts/internal/procstat"
)

// measureMemory measures the resident memory and its anonymous part in bytes, after a pause as long as a round.
func measureMemory(ctx context.Context, t *target, u turn) (sample, error) {
	if err := pause(ctx, u.duration); err != nil {
		return sample{}, err
	}
	held, err := t.resident()
	anon, errAnon := measureAnonMemory(ctx, t, u)
	return sample{Cost: float64(held), task: task{Anon: anon.Cost}}, errors.Join(err, errAnon)
}

// measureAnonMemory measures the part of the resident memory that is not pages of files, which the
// system cannot take back, in bytes.
func measureAnonMemory(_ context.Context, t *target, _ turn) (sample, error) {
	held, err := total(t.cluster, func(pid int) (int64, error) {
		m, err := procstat.Memory(pid)
		return m.Anon, err
	})
	return sample{Cost: float64(held)}, err
}

// measureDiskSpace measures the blocks that the first member's data occupies, in bytes.
func measureDiskSpace(_ context.Context, t *target, _ turn) (s sample, err error) {
	err = filepath.WalkDir(t.Members[0].DataDir, func(path string, _ fs.DirEntry, err error) error {
		var stat syscall.Stat_t
		if err == nil {
			err = syscall.Lstat(path, &stat)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the member has just deleted it
		}
		s.Cost += float64(stat.Blocks * 512)
		return err
	})
	return s, err
}

// measureIdleCPU measures the share of a core that a cluster uses without requests.
func measureIdleCPU(ctx context.Context, t *target, u turn) (sample, error) {
	share, err := t.cpuShare(ctx, u.duration)
	return sample{Cost: share}, err
}

// measureDiskWrites measures the bytes written to disk for each byte of a value. It stores a fixed
// amount, because the figure grows with the compactions that the amount causes.
func measureDiskWrites(ctx context.Context, t *target, u turn) (sample, error) {
	before, err := total(t.cluster, procstat.Writes)
	if err != nil {
		return sample{}, err
	}
	puts := max(1, u.volume/u.valueSize)
	var sent atomic.Uint64
	err = t.sendAll(ctx, u.connections, put(keyPath), u.valueSize, func(int) picker {
		next := countUp(&sent, uint64(puts))
		return func() (uint64, bool) {
			n, more := next()
			return 1 + n%uint64(u.keys), more
		}
	})
	if err != nil {
		return sample{}, err
	}
	// A flush may be due although the server is quiet.
	if err := errors.Join(pause(ctx, u.duration), t.settle(ctx)); err != nil {
		return sample{}, err
	}
	after, err := total(t.cluster, procstat.Writes)
	return sample{Cost: float64(after-before) / float64(puts*u.valueSize)}, err
}
