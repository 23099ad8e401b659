package store

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Tick is the unit of the group clock. An OpAdvance without After moves the clock by at most a tick. Deadlines
// are one tick later than requested, so that a key written just before the clock moves does not
// expire early (docs/internals/design.md §5).
const Tick = envelope.Tick // 250 ms

// expiryValue is the value of every entry of the expiry queue. All information is in the key.
const expiryValue = "\x01"

// oldExpired replaces limits.expired for commands of the old format.
const oldExpired = 4096

// spread is the largest difference between the deadlines of keys that get the same TTL at the same
// reading of the group clock.
const spread = Tick * 3 / 5

// setTTL gives the record the TTL that the command asks for, or none.
func (tx *txn) setTTL(r *record, c *Command) {
	r.hasTTL, r.deadline, r.expiration = c.HasTTL, 0, 0
	if !c.HasTTL {
		return
	}
	r.deadline, r.expiration = deadline(tx.head.clock, c.TTL), c.Expiration
	if !tx.old {
		r.deadline += min(tx.head.deadlineOffset(c), math.MaxInt64-r.deadline)
	}
}

// deadline returns the reading of the group clock at which a TTL of ttl seconds ends. It saturates
// instead of overflowing.
func deadline(clock, ttl int64) int64 {
	d := min(ttl, MaxTTL)*int64(time.Second) + int64(Tick)
	if clock > math.MaxInt64-d {
		return math.MaxInt64
	}
	return clock + d
}

// secondsLeft returns the TTL that clients see: rounded up, never negative, and without the margins
// that deadline and deadlineOffset add.
func secondsLeft(deadline, clock int64) int64 {
	left := max(deadline-int64(Tick+spread)-clock, 0)
	seconds := left / int64(time.Second)
	if left%int64(time.Second) > 0 {
		seconds++
	}
	return seconds
}

// deadlineOffset returns the nanoseconds, from 0 to spread, to add to the deadline of a command's
// key. A write finds the group clock up to about 100 ms behind, but clients see exact expiration times, from
// the wall clock of the member that accepted the command. The offset makes keys that are written
// between two steps expire in the order of those times.
//
// The offset is the growth of the wall clock's lead over the group clock, measured against
// h.wallOffset. A value far out of range means that a wall clock has jumped or is wrong, or that
// the group clock stood still. The measurement then restarts in the middle of the range.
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

// dueNode is a node whose deadline has passed.
type dueNode struct {
	deadline int64
	key      Key
	record   record
	found    bool
}

// advance moves the group clock and expires the nodes that are due (docs/internals/design.md §5). It does nothing if
// another leader or another entry was faster. Nodes beyond the limit
// are left for the next OpAdvance.
func (tx *txn) advance(c *Command) []*Event {
	h := &tx.head
	step := envelope.StepAt(envelope.Envelope{Clock: c.Clock, Step: c.Step, After: c.After}, h.clock, tx.view.head.RaftIndex)
	if step == 0 {
		return nil
	}
	h.clock += step
	limit := tx.store.opt.limits.expired
	if tx.old {
		limit = oldExpired
	}
	due := tx.dueBy(h.clock, limit)
	h.nextDue = h.clock + 1
	if len(due) == limit {
		h.nextDue = due[len(due)-1].deadline
	}
	return tx.expire(due)
}

// expire removes nodes in the order of the expiration times that clients see, then by path.
// Commands of the old format keep the order of the queue.
func (tx *txn) expire(due []dueNode) []*Event {
	if len(due) == 0 {
		return nil
	}
	for i := range due {
		due[i].record, due[i].found = tx.get(due[i].key)
	}
	if !tx.old {
		slices.SortFunc(due, func(a, b dueNode) int {
			return cmp.Or(cmp.Compare(a.record.expiration, b.record.expiration), strings.Compare(a.key.path, b.key.path))
		})
	}
	tx.deleted = make(map[string]struct{}, len(due))
	events := make([]*Event, 0, len(due))
	for i := range due {
		// An ancestor may have expired earlier in this loop.
		if n := &due[i]; n.found && !tx.isDeleted(treekey.Node(n.key.path), n.key) {
			events = append(events, tx.remove(ActionExpire, n.key, n.record))
		}
	}
	return events
}

// dueBy returns the first nodes of the expiry queue that are due at clock, at most limit. It starts
// at head.nextDue, because the queue has only tombstones before that.
func (tx *txn) dueBy(clock int64, limit int) []dueNode {
	var due []dueNode
	err := tx.view.scanVisible(treekey.Expiry(tx.head.nextDue, ""), treekey.Expiry(clock+1, ""), tx.view.head.Frontier,
		func(key string, _ mvcc.Version) bool {
			deadline, path, ok := treekey.ParseExpiry(key)
			if !ok {
				tx.fail(wire.ErrMalformed)
				return false
			}
			due = append(due, dueNode{deadline: deadline, key: Key{path: path}})
			return len(due) < limit
		})
	tx.fail(err)
	return due
}

// Due reports whether an OpAdvance to clock may expire a node. If the store cannot be read, the advance will
// report that.
func (s *Store) Due(clock int64) bool {
	v, err := s.currentView()
	if err != nil {
		return true
	}
	defer v.Release()
	tx := txn{view: v, head: v.head}
	return clock >= v.head.nextDue && len(tx.dueBy(clock, 1)) > 0 || tx.err != nil
}

// Overdue reports whether the last OpAdvance reached its limit of expirations. The next one should
// then be proposed soon.
func (s *Store) Overdue() bool {
	h := s.engine.Head()
	return h.withTTL > 0 && h.clock > 0 && h.nextDue <= h.clock
}
