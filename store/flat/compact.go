package flat

import (
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/internal/replicated"
)

// compact gives up the revisions below the given one (docs/internals/v3-contract.md §4). It only moves
// the bounds of the history. Badger drops the versions later.
func (tx *txn) compact(revision int64) error {
	h := &tx.next
	if err := h.checkCompaction(revision); err != nil {
		return err
	}
	at := uint64(revision)
	if h.Events > 0 && at >= h.Oldest {
		record, err := tx.historyRecord(at)
		tx.check(err)
		h.Oldest, h.Events, h.Truncated, h.freed = at, int(h.Newest-at+1), true, record.retired
	}
	h.Start, h.resumable, h.deleted = at+1, 0, ""
	m := tombstone("", at)
	h.Hash = tx.store.digest.Version(h.Hash, &m)
	return nil
}

func (h *head) checkCompaction(revision int64) error {
	switch {
	case revision <= h.compacted():
		return rpctypes.ErrGRPCCompacted
	case revision > h.revision():
		return rpctypes.ErrGRPCFutureRev
	}
	return nil
}

// Compacted returns the revision of the last compaction, or -1 if there was none.
func (s *Store) Compacted() int64 {
	h := s.engine.Head()
	return h.compacted()
}

// HistorySize returns how many revisions the history holds, and the oldest.
func (s *Store) HistorySize() (revisions int, oldest uint64) {
	h := s.engine.Head()
	return h.Events, h.Oldest
}

// Reclaim gives the disk space of compacted versions back, and returns 0. It never shortens the history,
// because all members must agree on what is compacted. So it uses only o.Stop. Reads and commands continue
// meanwhile.
func (s *Store) Reclaim(o store.ReclaimOptions) (dropped int, err error) {
	return s.base.Reclaim(replicated.ReclaimOptions{Stop: o.Stop})
}

// CompactionBytes estimates the free disk space that Badger's compactions may need for a while.
func (s *Store) CompactionBytes() int64 { return s.base.CompactionBytes() }

const (
	reclaimDelay = time.Second     // lets the requests end that have pinned the old history
	turnLength   = 2 * time.Second // enough for a store of some tens of megabytes
)

// worthReclaiming returns how many bytes compactions must have freed before Reclaim runs by itself, because it copies
// most of the bytes that remain. A large store frees a fifth of its size. A small one waits until two thirds are garbage,
// since those megabytes are cheaper than copying all keys after every compaction.
func worthReclaiming(remaining uint64) uint64 {
	const least, ample = 4 << 20, 32 << 20
	return max(least, min(2*remaining, ample), remaining/4)
}

// SetReclaimTurn gives the function that says how many members free their space before this one. All members apply a
// compaction at the same moment, and requests would wait if a quorum then rewrote its files together.
func (s *Store) SetReclaimTurn(turn func() int) { s.reclaimTurn.Store(&turn) }

// untilReclaim returns how long after a compaction this member frees its space.
func (s *Store) untilReclaim() time.Duration {
	turn := s.reclaimTurn.Load()
	if turn == nil {
		return reclaimDelay
	}
	return reclaimDelay + time.Duration((*turn)())*turnLength
}

func (s *Store) neededBytes() int64 {
	stats := s.Stats()
	return stats.LiveBytes + stats.HistoryBytes
}

func (s *Store) wakeReclaimer() {
	select {
	case s.compacted <- struct{}{}:
	default:
	}
}

// runReclaimer frees space after compactions, until the store closes. Badger would do so only when new
// writes push the old versions down. reclaimed is head.freed at the start.
func (s *Store) runReclaimer(reclaimed uint64) {
	for {
		select {
		case <-s.compacted:
		case <-s.base.Closing():
			return
		}
		h := s.engine.Head()
		if h.freed < reclaimed+worthReclaiming(uint64(h.live)+h.retired-h.freed) {
			continue
		}
		select {
		case <-time.After(s.untilReclaim()):
		case <-s.base.Closing():
			return
		}
		// A failure of the store is reported through Failed.
		if _, err := s.Reclaim(store.ReclaimOptions{}); err == nil {
			reclaimed = h.freed
		}
	}
}
