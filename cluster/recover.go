package cluster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/store"
)

// Recover makes the stopped member of c.DataDir the only member of its cluster, as
// a start with ForceNewCluster does, and returns the ids that can never come back.
// If it is interrupted, either nothing has happened or the next start completes it.
//
// With keepUncommitted the writes in its log that are not known to be committed
// are applied too; otherwise, or after an interruption, they are dropped.
func Recover(ctx context.Context, c Config, keepUncommitted bool) (removed []uint64, err error) {
	id, lock, err := lockStopped(c.DataDir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	a, next, err := openForRecovery(ctx, c, id)
	if err != nil {
		return nil, fmt.Errorf("cluster: recover: %w", err)
	}
	var tails [][]loggedEntry
	for g := 0; g < id.Groups && keepUncommitted; g++ {
		tail, readErr := a.entriesFrom(g, a.keys.Groups[g].Store.Applied()+1)
		tails, err = append(tails, tail), errors.Join(err, readErr)
	}
	if err := errors.Join(err, a.close()); err != nil {
		return nil, fmt.Errorf("cluster: recover: %w", err)
	}
	if err := next.SaveNext(c.DataDir); err != nil {
		return nil, err
	}
	// Not earlier: a store with uncommitted entries must never meet the old members.
	for g, tail := range tails {
		if err := applyEntries(storeOptions(&a.cfg, id, g), tail); err != nil {
			return nil, fmt.Errorf("cluster: recover: group %d: %w", g, err)
		}
	}
	return next.Removed, a.completeAlone()
}

// openForRecovery checks a locked data directory, applies what is committed, and
// returns the open member with the identity that it would have alone.
func openForRecovery(ctx context.Context, c Config, id *datadir.Identity) (a *aside, next *datadir.Identity, err error) {
	c.EventHistory = math.MaxInt32 // the member's own setting is not known; drop none of the history
	if !id.Started {
		return nil, nil, errors.New("the member has not run since this directory was made, restored or recovered; start it")
	}
	if _, err := os.Stat(datadir.RaftDir(c.DataDir)); err != nil {
		return nil, nil, errors.New("the raft log is gone; use another member's directory, or restore a backup")
	}
	if err := new(DirReport).verifyStores(&c, id); err != nil {
		return nil, nil, err
	}
	if a, err = openAside(&c, id); err != nil {
		return nil, nil, err
	}
	if err = a.start(); err == nil {
		err = a.applyCommitted(ctx)
	}
	if err == nil {
		next, err = alone(id, a.meta.Table())
	}
	if err != nil {
		return nil, nil, errors.Join(err, a.close())
	}
	return a, next, nil
}

// loggedEntry is a decoded entry of a key group's log.
type loggedEntry struct {
	index    uint64
	commands []store.Command
}

// entriesFrom reads the entries with commands from a position to the end of a key group's log.
func (a *aside) entriesFrom(group int, from uint64) (all []loggedEntry, err error) {
	log, err := a.nh.GetLogReader(raftlog.KeyShard(group))
	if err != nil {
		return nil, err
	}
	first, last := log.GetRange()
	for i := max(from, first); i <= last; i++ {
		entries, err := log.Entries(i, i+1, math.MaxUint64)
		if err != nil {
			return nil, fmt.Errorf("read the raft log at %d: %w", i, err)
		}
		if len(entries) == 0 || entries[0].Type != pb.EncodedEntry || len(entries[0].Cmd) == 0 {
			continue
		}
		// The first byte is Dragonboat's. Replicas skip what they cannot read, too.
		if commands, err := proposal.DecodeEntry(entries[0].Cmd[1:], nil); err == nil {
			all = append(all, loggedEntry{i, commands})
		}
	}
	return all, nil
}

// applyEntries applies to a closed store those of the entries that it lacks.
func applyEntries(o store.Options, entries []loggedEntry) error {
	st, err := store.Open(o)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err == nil && e.index > st.Applied() {
			_, err = st.ApplyEntry(e.index, e.commands, nil)
		}
	}
	return errors.Join(err, st.Close())
}

// copyStopped copies the data of a stopped member, without what else may be
// in its directory, and returns the member's identity.
func copyStopped(from, to string) (_ *datadir.Identity, err error) {
	id, lock, err := lockStopped(from)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := datadir.Create(to); err != nil {
		return nil, err
	}
	names := []string{raftDir}
	for g := range id.Groups {
		names = append(names, filepath.Base(storeOptions(&Config{DataDir: from}, id, g).Dir))
	}
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(from, name)); errors.Is(err, os.ErrNotExist) {
			continue // openForRecovery says what that means
		}
		if err := os.CopyFS(filepath.Join(to, name), os.DirFS(filepath.Join(from, name))); err != nil {
			return nil, fmt.Errorf("%w: %w", errNoCopy, err)
		}
	}
	return id, id.Save(to)
}

// errNoCopy says that a directory could not be looked at, which is no fault of its data.
var errNoCopy = errors.New("cannot make a temporary copy (if space is short, set TMPDIR)")
