package raftlog

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"github.com/lni/dragonboat/v4"
	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/testseam"
	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/internal/util/durable"
)

// Open opens or creates the raft log in a locked data directory. It starts no replica. The caller
// must call Verify before it starts one, and must close the Host.
func Open(c Config) (*Host, error) {
	installLoggers(c.Logger)
	installPebbleFS()
	if err := shrinkBuffers(); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(datadir.RaftDir(c.DataDir))
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	if err := adoptHostName(dir); err != nil {
		return nil, err
	}
	c.blobFileBytes = maxBlobFileBytes
	if _, size, err := datadir.FreeSpace(c.DataDir); err == nil {
		c.blobFileBytes = min(c.blobFileBytes, max(size/blobFilesPerDisk, minBlobFileBytes))
		c.MemtableBytes = min(c.MemtableBytes, max(size/memtablesPerDisk, MinMemtableBytes))
	}
	h := &Host{cfg: c, dir: dir}
	openLogs.Store(dir, &h.cfg)
	openHosts.Add(1)
	h.raft, err = dragonboat.NewNodeHost(c.nodeHostConfig(logFactory{h}))
	if err == nil && h.raft == nil { // after a panic inside (docs/internals/libraries.md §0.11)
		err = errors.New("it failed without saying why; the log above may tell")
	}
	if err != nil {
		h.unregister()
		// After a panic Pebble stays open, and repeats a failing compaction without a pause. This stops it at its next file.
		openLogs.Store(dir, &Config{BeforeWrite: func() { select {} }})
		return nil, h.readError(fmt.Errorf("cluster: open the raft log: %w", err))
	}
	if !testseam.Simulated() {
		runtime.Gosched() // for the goroutine in which Dragonboat starts its ticker
		beat.Align()
	}
	h.closing, h.cancel = context.WithCancel(context.Background())
	return h, nil
}

// readError reports an existing log that cannot be opened or read as damaged, unless the disk or the
// process's limits and permissions are the cause.
func (h *Host) readError(err error) error {
	for _, cause := range []error{unix.ENOSPC, unix.EIO, unix.EROFS, unix.EACCES, unix.EMFILE} {
		if errors.Is(err, cause) {
			return err
		}
	}
	if !h.cfg.Identity.Started {
		return err
	}
	return h.damaged("the raft log", err)
}

// logFactory opens Dragonboat's default log store, wraps it, and keeps the result in h.log.
type logFactory struct{ h *Host }

// Name implements config.LogDBFactory. It is the name of the default store, and is written to disk.
func (logFactory) Name() string { return "sharded-pebble" }

// Create implements config.LogDBFactory.
func (f logFactory) Create(c config.NodeHostConfig, call config.LogDBCallback, dirs, walDirs []string) (_ raftio.ILogDB, err error) {
	// If a panic reached Dragonboat, it would close a Pebble that still holds its locks.
	defer recoverDamage(&err)
	db, err := newLogDB(c, call, dirs, walDirs)
	if err != nil {
		return nil, err
	}
	blobs, err := openBlobLog(db, f.h.dir, &f.h.cfg)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	f.h.replay.ILogDB = blobs
	lazy := newLazyCommitLog(relocatedLog{&f.h.replay, f.h.cfg.DataDir}, &f.h.cfg)
	db, f.h.writes = lazy, lazy.slow
	if f.h.log, err = openHighWaterLog(db, f.h.dir, f.h.cfg.Identity.Replicas()); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return f.h.log, nil
}

// settingsFile is where Dragonboat stores the host name, and settings that the identity also has.
const settingsFile = "dragonboat.ds"

// hostIDFile holds a random id that witan does not use. Dragonboat does not start if it is damaged.
const hostIDFile = "NODEHOST.ID"

// adoptHostName makes a raft directory usable that was written under another host name. Dragonboat
// names a subdirectory after the host and does not start on any other, but a container gets a new
// name at every start. The identity has already established whose data this is.
func adoptHostName(dir string) error {
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	var other string
	known := false
	for _, e := range entries {
		if e.Name() == host {
			known = true
		} else if e.IsDir() {
			other = e.Name()
		}
	}
	if !known && other != "" {
		if err := os.Rename(filepath.Join(dir, other), filepath.Join(dir, host)); err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
	}
	for _, name := range []string{settingsFile, hostIDFile} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("cluster: %w", err)
		}
	}
	return durable.Sync(dir)
}
