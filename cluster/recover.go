package cluster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
)

// Recover makes the stopped member of c.DataDir the only member of its cluster, as
// a start with ForceNewCluster does, and returns the ids that can never come back.
// If it is interrupted, either nothing has happened or the next start completes it.
func Recover(ctx context.Context, c Config) (removed []uint64, err error) {
	id, lock, err := lockStopped(c.DataDir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := prepareRecovery(&c, id); err != nil {
		return nil, err
	}
	n := &Node{cfg: c, id: id, log: c.Logger}
	next, err := n.replay(ctx)
	if err != nil {
		return nil, fmt.Errorf("cluster: recover: %w", err)
	}
	if err := next.saveAs(c.DataDir, nextFile); err != nil {
		return nil, err
	}
	return next.Removed, n.completeAlone()
}

// prepareRecovery refuses a directory that a cluster cannot go on with, and
// completes c for opening it without the member's own settings.
func prepareRecovery(c *Config, id *identity) error {
	c.EventHistory = math.MaxInt32 // so that none of the history is dropped
	if !id.Started {
		return errors.New("the member has not run since this directory was made, restored or recovered; start it")
	}
	if _, err := os.Stat(filepath.Join(c.DataDir, raftDir)); err != nil {
		return errors.New("the raft log is gone; use another member's directory, or restore a backup")
	}
	return new(DirReport).verifyStores(c, id)
}

// copyStopped copies the data of a stopped member, without what else may be
// in its directory, and returns the member's identity.
func copyStopped(from, to string) (_ *identity, err error) {
	id, lock, err := lockStopped(from)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := makeDataDir(to); err != nil {
		return nil, err
	}
	names := []string{raftDir}
	for g := range id.Groups {
		names = append(names, filepath.Base(storeOptions(&Config{DataDir: from}, id, g).Dir))
	}
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(from, name)); errors.Is(err, os.ErrNotExist) {
			continue // prepareRecovery says what that means
		}
		if err := os.CopyFS(filepath.Join(to, name), os.DirFS(filepath.Join(from, name))); err != nil {
			return nil, fmt.Errorf("%w: %w", errNoCopy, err)
		}
	}
	return id, id.save(to)
}

// errNoCopy says that a directory could not be looked at, which is no fault of its data.
var errNoCopy = errors.New("cannot make a temporary copy (if space is short, set TMPDIR)")
