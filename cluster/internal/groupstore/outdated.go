package groupstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/store"
)

// If the keys have shrunk while a member was away, its outdated store may take the room for the snapshot
// that would replace it. Another member's store then takes its place first.

// minSavingDivisor: a store is replaced only if that saves its size divided by this.
const minSavingDivisor = 8

var errNotNewer = errors.New("its store is not newer than this member's")

// replaceOutdated returns st, or in its place another member's store that is newer and smaller. It closes st
// unless it returns it.
//
// st is deleted before the transfer only if the two do not fit side by side, and only after that member
// has sent its whole store once. So st is not the last copy of anything. The raft log is not touched.
func replaceOutdated[S Store](ctx context.Context, c *Config, r datadir.Replica, from Peers, st S, open func(store.Options) (S, error)) (S, error) {
	var none S
	dir := datadir.StoreDir(c.DataDir, r.Entry)
	own := new(datadir.Usage).Bytes(dir)
	if own <= smallSnapshot {
		return st, nil
	}
	log := c.Logger.With().Str("component", "cluster").Any("group", r.Label()).Logger()
	room := c.StoreRoom()
	url, size, err := from.findNewer(ctx, r.Number(), st, min(own-own/minSavingDivisor, own+room))
	if err != nil {
		log.Info().Err(err).Int64("size", own).Msg("the store of a group is kept: no other member gives a newer and smaller one")
		return st, nil
	}
	log.Warn().Int64("size", own).Int64("newSize", size).Int64("room", room).Str("from", url).
		Msg("an outdated store takes the room for a snapshot; it is replaced by another member's")
	if size <= room {
		if err := c.fetchBeside(ctx, r, Peers{from.Transport, []string{url}}, st, room); err != nil {
			return none, errors.Join(err, st.Close())
		}
		return st, nil
	}
	if err := st.Close(); err != nil {
		return none, err
	}
	if err := store.Quarantine(dir); err != nil { // so that a crash leaves no half of a store in use
		return none, err
	}
	if err := os.RemoveAll(dir + ".damaged"); err != nil {
		return none, fmt.Errorf("cluster: %w", err)
	}
	from.URLs = slices.Concat([]string{url}, slices.DeleteFunc(slices.Clone(from.URLs), func(u string) bool { return u == url }))
	return rebuild(ctx, c, r, from, open)
}

// findNewer returns the first member whose store is intact, newer than st, and of at most limit bytes, and
// that size. It reads the stores and keeps nothing of them, because a sender does not know the size.
func (p Peers) findNewer(ctx context.Context, group int, st Store, limit int64) (url string, size int64, err error) {
	err = errNoPeers
	for _, u := range p.URLs {
		probe := &probingStore{Store: st}
		if err = p.fetchFrom(ctx, time.Now().Add(fetchTimeout), u, group, boundedStore{probe, limit}); err == nil {
			return u, probe.size, nil
		}
	}
	return "", 0, err
}

// probingStore is a Store that only examines and measures a snapshot that it is asked to restore.
type probingStore struct {
	Store
	size int64
}

// Restore implements Store. It changes nothing.
func (s *probingStore) Restore(r io.Reader, _ <-chan struct{}) error {
	applied, err := s.CheckSnapshot(io.TeeReader(r, s))
	if err == nil && applied <= s.Applied() {
		return errNotNewer
	}
	return err
}

// Write counts b.
func (s *probingStore) Write(b []byte) (int, error) {
	s.size += int64(len(b))
	return len(b), nil
}
