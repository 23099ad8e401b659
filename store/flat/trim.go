package flat

import (
	"cmp"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

// Trim is a compaction that no client has asked for. It keeps a bounded cover of the deletions that it drops,
// so that a watch which has missed nothing can go on (resume.go). It needs cluster version 3.
type Trim struct {
	Revision int64
	Reason   string // for the logs of the members; the store ignores it

	// deleted covers all deletions from the proposer's head.resumable to Revision. A compaction that comes
	// between the proposal and its entry only raises that bound, so the cover is still complete.
	deleted deletionCover
}

// PlanTrim returns the command that compacts at a revision. It reads the history up to there, so that no
// member has to while it applies commands. The errors are those of a compaction, and store.ErrStopped once
// stop is closed.
func (s *Store) PlanTrim(revision int64, reason string, stop <-chan struct{}) (Trim, error) {
	var v view
	if err := s.viewHistory(&v); err != nil {
		return Trim{}, err
	}
	defer v.Release()
	if err := v.head.checkCompaction(revision); err != nil {
		return Trim{}, err
	}
	deleted, err := v.deletionsUntil(revision, s.base.Interrupted(stop))
	if err != nil {
		return Trim{}, s.base.FailIfDamaged(err)
	}
	return Trim{Revision: revision, Reason: reason, deleted: encodeDeletions(deleted)}, nil
}

// deletionsUntil summarizes the head's deletions with those of the history up to and including a revision.
func (v *view) deletionsUntil(last int64, interrupted func() error) ([]deletedRange, error) {
	const batch = 4096 // deletions that are held before they are summarized
	list, _ := v.head.deleted.decode()
	if v.head.Events == 0 {
		return list, nil
	}
	_, err := v.eachRevision(int64(v.head.Oldest), last, func(revision int64, record *historyRecord) (bool, error) {
		changes, err := v.changes(uint64(revision), record)
		if err = cmp.Or(interrupted(), err); err != nil {
			return false, err
		}
		return true, readChanges(changes, func(kind mvccpb.Event_EventType, key string) error {
			if kind == mvccpb.Event_DELETE {
				if list = append(list, deletionOf(key, revision)); len(list) >= batch {
					list = summarize(list, v.store.limits.deleted)
				}
			}
			return nil
		})
	})
	return summarize(list, v.store.limits.deleted), err
}

// trim compacts, and lets watches resume from as far back as before.
func (tx *txn) trim(t Trim) error {
	h := &tx.next
	resumable := cmp.Or(h.resumable, max(h.compacted(), 1))
	if err := tx.compact(t.Revision); err != nil {
		return err
	}
	h.resumable, h.deleted = resumable, t.deleted
	return nil
}
