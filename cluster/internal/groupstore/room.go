package groupstore

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/store"
)

// RemoveLeftovers deletes the unfinished databases and snapshots of the member's last run, which may
// fill its disk. It writes nothing. The directory must be locked, and its stores closed.
func RemoveLeftovers(dataDir string, id *datadir.Identity) error {
	for _, r := range id.StoreReplicas() {
		if err := store.RemoveUnfinished(datadir.StoreDir(dataDir, r.Entry)); err != nil {
			return fmt.Errorf("cluster: group %s: %w", r.Name(), err)
		}
	}
	return datadir.RemovePartialSnapshots(dataDir)
}

// bypassSnapshot fetches another member's store if the raft log holds a snapshot that is too large to be
// installed. Raft cannot give up a snapshot that it has acknowledged, but it discards one that is older than
// the store. The other member's history is bounded, so its store may fit.
func (c *Config) bypassSnapshot(ctx context.Context, r datadir.Replica, from Peers, st Store) error {
	if c.StoreRoom == nil {
		return nil
	}
	size, room := datadir.SnapshotBytes(c.DataDir, r.Shard, c.Identity.MemberID), c.StoreRoom()
	if size <= max(room, smallSnapshot) {
		return nil
	}
	log := c.Logger.With().Str("component", "cluster").Any("group", r.Label()).Logger()
	log.Warn().Int64("size", size).Int64("room", room).Msg("the disk has no room to install a received snapshot; the store is fetched from another member")
	return c.fetchBeside(ctx, r, from, st, room)
}

// fetchBeside replaces the content of st with another member's, if that has at most room bytes.
func (c *Config) fetchBeside(ctx context.Context, r datadir.Replica, from Peers, st Store, room int64) error {
	// After a crash, a store that is ahead of its log must not be taken for a rollback.
	if err := store.MarkCorrupt(datadir.StoreDir(c.DataDir, r.Entry), "it was being replaced by another member's"); err != nil {
		return err
	}
	if err := c.fetch(ctx, r, from, boundedStore{st, room}); err != nil {
		return err
	}
	return st.ClearCorrupt()
}

// smallSnapshot is above the size of a snapshot that holds no store.
const smallSnapshot = 1 << 20

var errNoRoom = errors.New("its store does not fit on this member's disk")

// boundedStore is a Store that restores no snapshot of more than room bytes.
type boundedStore struct {
	Store
	room int64
}

// Restore implements Store.
func (s boundedStore) Restore(r io.Reader, stop <-chan struct{}) error {
	limited := &io.LimitedReader{R: r, N: s.room}
	err := s.Store.Restore(limited, stop)
	if err != nil && limited.N <= 0 {
		return errNoRoom
	}
	return err
}
