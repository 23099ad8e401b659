package datadir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/testseam"
	"github.com/witan-kv/witan/internal/util/beat"
)

const (
	// Each write to the raft log makes a check of its own, so an ample disk needs few others.
	ampleCheckInterval = 500 * time.Millisecond
	lowCheckInterval   = 100 * time.Millisecond

	lowWaterBase     = 128 << 20 // bytes for the raft log and snapshots in progress
	lowWaterPerGroup = 32 << 20  // bytes for a store's memtables and their tables

	// Backups leave the member a tenth of the inodes, and at most spareInodes.
	spareInodes = 10000

	reserveDivisor  = 2 // the reserve is the low-water mark divided by this
	criticalDivisor = 4 // and so is the free space below which the member stops

	// Compactions make the free space swing. Writes resume when it has stayed above the mark for
	// settleTime, or at once when it exceeds the mark by the mark divided by ampleDivisor.
	settleTime   = time.Second
	ampleDivisor = 4
)

// LowWater returns the free bytes below which writes are rejected, on a disk of size bytes. On a
// small disk that is a whole quarter, because compactions do not shrink with the disk.
func LowWater(groups int, size uint64) uint64 {
	return min(uint64(lowWaterBase+groups*lowWaterPerGroup), size/4)
}

// DiskSpace monitors the free space of a data directory. It is safe for concurrent use.
//
// A store or a raft log that runs out of space crashes the process (docs/internals/libraries.md §0.3). DiskSpace prevents
// that in three stages. Below the low-water mark the member rejects writes that add data. Below a
// quarter of the mark it deletes a reserve file. If that is not enough, it stops.
//
// The check runs periodically and before every write to the log or a store. Its result is not
// cached: it costs two system calls, and one allocation can fill the disk.
type DiskSpace struct {
	lock       *Lock
	groups     int
	halt       func(error)
	log        zerolog.Logger
	low        atomic.Bool
	percent    atomic.Uint64
	reclaiming atomic.Bool // see Reclaiming

	mu       sync.Mutex // taken under locks of the raft log and the stores; takes no other lock
	reserved bool       // the reserve file exists, or the file system cannot allocate it
	lastLow  time.Time  // when a check last found the free space below the mark
}

// NewDiskSpace returns a monitor for a locked directory with the given number of stores.
// BeforeWrite calls halt if the directory is lost.
func NewDiskSpace(lock *Lock, groups int, halt func(error), log zerolog.Logger) *DiskSpace {
	var st unix.Stat_t
	err := unix.Stat(filepath.Join(lock.dir, ReserveFile), &st)
	reserved := err == nil && st.Blocks > 0 // a copy of the file has no blocks
	return &DiskSpace{lock: lock, groups: groups, halt: halt, log: log, reserved: reserved}
}

// Low reports whether the free space is below the low-water mark, or has just been.
func (s *DiskSpace) Low() bool { return s.low.Load() }

// PercentFree returns the free space of the last check, in percent of the low-water mark and at most 100.
func (s *DiskSpace) PercentFree() int { return int(s.percent.Load()) }

// CheckBackupDir returns an error if the disk of dir has less than twice the low-water mark free, or if
// it holds the data directory and has few inodes left. That error wraps ENOSPC.
func (s *DiskSpace) CheckBackupDir(dir string) error {
	free, size, err := FreeSpace(dir)
	if err != nil {
		return err
	}
	if need := 2 * LowWater(s.groups, size); free < need {
		return backupSpaceError{dir, "bytes", free, need}
	}
	var disk unix.Statfs_t
	var backups, data unix.Stat_t
	if unix.Statfs(dir, &disk) == nil && unix.Stat(dir, &backups) == nil && unix.Stat(s.lock.dir, &data) == nil && backups.Dev == data.Dev {
		if need := min(disk.Files/10, spareInodes); disk.Ffree < need { // without a limit, Files is 0
			return backupSpaceError{dir, "inodes", disk.Ffree, need}
		}
	}
	return nil
}

type backupSpaceError struct {
	dir, unit  string
	free, need uint64
}

func (e backupSpaceError) Error() string {
	return fmt.Sprintf("cluster: %d %s are free on the disk of %s, and %d are to stay free; remove what is not needed, or choose another disk", e.free, e.unit, e.dir, e.need)
}

func (backupSpaceError) Unwrap() error { return unix.ENOSPC }

// Run calls Check periodically. It returns the first error, or nil when ctx ends.
func (s *DiskSpace) Run(ctx context.Context) error {
	for {
		if err := s.Check(); err != nil {
			return err
		}
		interval := ampleCheckInterval
		if s.Low() {
			interval = lowCheckInterval
		}
		select {
		case <-ctx.Done():
			return nil
		case <-beat.Next(interval):
		}
	}
}

// BeforeWrite runs Check, and calls halt if the directory is lost. It ignores a lack of space,
// which the write itself will report.
func (s *DiskSpace) BeforeWrite() {
	if err := s.Check(); errors.Is(err, errLost) {
		s.halt(err)
	}
}

// Check releases or renews the reserve, and updates Low. An error means that the member must stop.
func (s *DiskSpace) Check() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.lock.Check(); err != nil {
		return err
	}
	free, size, err := FreeSpace(s.lock.dir)
	if err != nil {
		return err
	}
	low := LowWater(s.groups, size)
	if free < low/criticalDivisor && s.reserved {
		if free, err = s.releaseLocked(free); err != nil {
			return err
		}
	}
	if free < low/criticalDivisor {
		needed := int64(low) + snapshotBytes(s.lock.dir, allSnapshotDirs) // the next start installs them
		return fmt.Errorf("cluster: %d bytes are free on the disk of %s: stopping before it is full; free at least %d and start again", free, s.lock.dir, needed)
	}
	if !s.reserved && free >= low+low/reserveDivisor+low/ampleDivisor {
		s.reserveLocked(low / reserveDivisor)
	}
	s.percent.Store(100 * min(free, low) / max(low, 1))
	if free < low {
		s.lastLow = time.Now()
	}
	full := free < low || s.Low() && free < low+low/ampleDivisor && time.Since(s.lastLow) < settleTime
	if s.low.Swap(full) != full {
		s.log.Warn().Bool("readOnly", full).Uint64("free", free).Uint64("needed", low).Msg("free disk space crossed the mark below which writes are refused")
	}
	return nil
}

// Opening takes this much of the disk.
const (
	openLogBytes   = 4 << 20
	openStoreBytes = 2 << 20
)

// CheckRestart is Check for a member that may have garbage. If the space is enough to open the files, but not to run,
// it begins Reclaiming instead of failing.
func (s *DiskSpace) CheckRestart() error {
	err := s.Check()
	free, low := s.Free()
	left := free - openLogBytes - int64(s.groups)*openStoreBytes
	installs := snapshotBytes(s.lock.dir, allSnapshotDirs) // raft does that at once
	if left < installs || left >= low/criticalDivisor || errors.Is(err, errLost) {
		return err
	}
	s.reclaiming.Store(true)
	return nil
}

// Reclaiming reports whether the member may write only to free its garbage.
func (s *DiskSpace) Reclaiming() bool { return s.reclaiming.Load() }

// EndReclaim is the Check that decides whether the member starts.
func (s *DiskSpace) EndReclaim() error {
	err := s.Check()
	s.reclaiming.Store(err != nil)
	return err
}

// Free returns the free bytes, and the low-water mark. Both are 0 if the disk cannot be examined,
// which Check reports.
func (s *DiskSpace) Free() (free, lowWater int64) {
	available, size, _ := FreeSpace(s.lock.dir)
	return int64(available), int64(LowWater(s.groups, size))
}

// Room returns how many bytes may be written without stopping the member. A part of them comes from
// the reserve.
func (s *DiskSpace) Room() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	free, low := s.Free()
	critical := low / criticalDivisor
	if s.Reclaiming() {
		return free - openLogBytes
	}
	if s.reserved {
		return free - critical/2
	}
	return free - critical - critical/8
}

// FreeSpace returns the available and the total bytes of the file system that holds dir.
func FreeSpace(dir string) (free, size uint64, err error) {
	if free, size = testseam.DiskSpace(dir); size > 0 {
		return free, size, nil
	}
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, 0, fmt.Errorf("cluster: free space of %s: %w", dir, err)
	}
	return st.Bavail * blockSize(&st), st.Blocks * blockSize(&st), nil
}

// releaseLocked removes the reserve file and returns the free bytes afterwards.
func (s *DiskSpace) releaseLocked(before uint64) (free uint64, err error) {
	if err := os.Remove(filepath.Join(s.lock.dir, ReserveFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("cluster: give back the reserve of space: %w", err)
	}
	s.reserved = false
	free, _, err = FreeSpace(s.lock.dir)
	s.log.Warn().Uint64("before", before).Uint64("free", free).Msg("the disk is full: the reserve of space was given back")
	return free, err
}

// reserveLocked creates the reserve file. If that fails, the member runs without a reserve.
func (s *DiskSpace) reserveLocked(size uint64) {
	path := filepath.Join(s.lock.dir, ReserveFile)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		s.log.Debug().Err(err).Msg("no reserve of space")
		return
	}
	if err := errors.Join(allocate(f, size), f.Close()); err != nil {
		_ = os.Remove(path)
		s.log.Debug().Err(err).Msg("no reserve of space")
	}
	s.reserved = true // also after a failure, so that it is not repeated
}
