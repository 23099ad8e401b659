package store

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/store/internal/wire"
)

// oldExpired is how many notes an old OpAdvance sees to at most. For what is due
// beyond the limit the next ones do, in the same order.
const oldExpired = 4096

// spread is how far apart the deadlines may be of keys that get the same TTL at
// one reading of the group clock.
const spread = Tick * 3 / 5

// deadlineOffset returns by how much the deadline of a command's key is later than the group
// clock alone would have it. That clock moves in steps of some 100 ms, and clients are
// shown when a key expires to the nanosecond, by the wall clock of the member that took
// the command. Keys written between two steps are to expire in the order that is shown.
//
// So the wall clock decides, but no more than this: it is compared with itself, by how far it
// was ahead of the group clock before, and only as far as spread goes. If it has jumped, if it
// is another member's and that is wrong, or if the group clock has stood still, there is a new beginning.
func (h *head) deadlineOffset(c *Command) int64 {
	ahead := c.Expiration - c.TTL*int64(time.Second) - h.clock
	offset := ahead - h.wallOffset
	switch {
	case offset < -int64(spread) || offset > 2*int64(spread):
		offset = int64(spread) / 2
	default:
		offset = min(max(offset, 0), int64(spread))
	}
	h.wallOffset = ahead - offset
	return offset
}

// dueNode is a node that is to expire.
type dueNode struct {
	deadline int64
	key      Key
	record   record
	found    bool
}

// advance moves the group clock and lets expire what is due then (design §5). It
// is void if the clock is not where the proposer saw it: another leader was faster.
func (tx *txn) advance(c *Command) []*Event {
	h := &tx.head
	if c.Clock != h.clock || c.Step <= 0 {
		return nil
	}
	h.clock += min(c.Step, int64(Tick))
	most := tx.store.opt.limits.expired
	if tx.old {
		most = oldExpired
	}
	notes := tx.dueBy(h.clock, most)
	h.sweep = h.clock + 1
	if len(notes) == most {
		h.sweep = notes[len(notes)-1].deadline
	}
	return tx.expire(notes)
}

// expire removes the nodes in the order of the times that clients are shown, and then by path.
// Old commands know the order of deadlines only, which the notes are in.
func (tx *txn) expire(notes []dueNode) []*Event {
	if len(notes) == 0 {
		return nil
	}
	for i := range notes {
		notes[i].record, notes[i].found = tx.get(notes[i].key)
	}
	if !tx.old {
		slices.SortFunc(notes, func(a, b dueNode) int {
			return cmp.Or(cmp.Compare(a.record.expiration, b.record.expiration), strings.Compare(a.key.path, b.key.path))
		})
	}
	tx.deleted = make(map[string]struct{}, len(notes))
	events := make([]*Event, 0, len(notes))
	for i := range notes {
		// A node may have gone with a directory above it a moment ago.
		if n := &notes[i]; n.found && !tx.isDeleted(nodePlace(n.key), n.key) {
			events = append(events, tx.remove(ActionExpire, n.key, n.record))
		}
	}
	return events
}

// dueBy returns the first notes of the queue that are due at clock, at most so many. It begins
// where the last sweep ended, not at the start of the queue, where nothing is
// but what was removed.
func (tx *txn) dueBy(clock int64, most int) []dueNode {
	var notes []dueNode
	err := tx.view.scan(queueStart(tx.head.sweep), queueStart(clock+1), tx.view.head.frontier,
		func(place string, _ version) bool {
			deadline, k, ok := parseQueueKey(place)
			if !ok {
				tx.fail(wire.ErrMalformed)
				return false
			}
			notes = append(notes, dueNode{deadline: deadline, key: k})
			return len(notes) < most
		})
	tx.fail(err)
	return notes
}

// Overdue reports whether more was due when the group clock was advanced than one
// OpAdvance sees to. The next one should come soon.
func (s *Store) Overdue() bool {
	h := s.kv.current()
	return h.timed > 0 && h.clock > 0 && h.sweep <= h.clock
}
