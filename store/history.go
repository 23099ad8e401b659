package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/witan-kv/witan/store/internal/wire"
)

// eventRef is a record of the history: which node an event changed, and how. The
// node and its predecessor are versions of the tree, kept anyway (design §6).
type eventRef struct {
	action  Action
	refresh bool
	clock   int64 // the group clock at the event: TTLs are shown as they were then
	key     Key

	continues bool   // the event before it is of the same batch
	time      int64  // Command.Time
	user      string // Command.User
}

// The flags of an encoded trace. They are part of the layout of the database.
const (
	refRefresh = 1 << iota
	refContinues
	refTime // the time follows the clock
	refUser // the user follows
	refFlagsEnd
)

func (t *eventRef) encode() string {
	var room [usualPlace]byte
	b := binary.AppendVarint(append(room[:0], byte(t.action), 0), t.clock)
	if t.refresh {
		b[1] |= refRefresh
	}
	if t.continues {
		b[1] |= refContinues
	}
	if t.time != 0 {
		b[1] |= refTime
		b = binary.AppendVarint(b, t.time)
	}
	if t.user != "" {
		b[1] |= refUser
		b = wire.AppendText(b, t.user)
	}
	return string(append(b, t.key.path...))
}

func decodeEventRef(s string) (eventRef, error) {
	in := wire.NewReader(s)
	action, flags := Action(in.Byte()), in.Byte()
	t := eventRef{action: action, refresh: flags&refRefresh != 0, continues: flags&refContinues != 0, clock: in.Varint()}
	if flags&refTime != 0 {
		t.time = in.Varint()
	}
	if flags&refUser != 0 {
		t.user = in.Text()
	}
	if flags >= refFlagsEnd {
		in.Fail()
	}
	t.key.path = in.Rest()
	if in.Err() != nil || t.action < ActionCreate || t.action > ActionExpire || t.key.IsRoot() || !wire.CanonicalPath(t.key.path) {
		return eventRef{}, fmt.Errorf("store: read history: %w", wire.ErrMalformed)
	}
	return t, nil
}

// viewFromEvent returns a view that may read the events from the given index on.
func (s *Store) viewFromEvent(from uint64) (view, error) {
	low := from
	if low > 0 {
		low-- // what was there before the first event
	}
	v, err := s.kv.since(low)
	if err != nil {
		return view{}, s.historyError(err, from)
	}
	if from < v.head.begin() {
		v.release()
		return view{}, s.historyError(errGone, from)
	}
	return v, nil
}

func (s *Store) historyError(err error, from uint64) error {
	if !errors.Is(err, errGone) {
		return fmt.Errorf("store: read history: %w", err)
	}
	h := s.kv.current()
	return &Error{
		Code:  CodeEventIndexCleared,
		Cause: fmt.Sprintf("the requested history has been cleared [%d/%d]", h.begin(), from),
		Index: h.frontier,
	}
}

// readEvents returns the events with indexes from…to, ascending, at most max of them.
// They equal those that Apply returned, Removed included.
func (s *Store) readEvents(v *view, from, to uint64, max int) ([]*Event, error) {
	var events []*Event
	var failed error
	err := v.history(from, to, func(index uint64, value string) bool {
		var t eventRef
		if t, failed = decodeEventRef(value); failed != nil {
			return false
		}
		var e *Event
		if e, failed = s.readEvent(v, index, &t); failed != nil {
			return false
		}
		events = append(events, e)
		return len(events) < max
	})
	return events, s.failIfDamaged(errors.Join(err, failed))
}

// readEvent makes the event again that left the given trace.
func (s *Store) readEvent(v *view, index uint64, t *eventRef) (*Event, error) {
	old, existed, err := v.record(t.key, index-1)
	if err != nil {
		return nil, err
	}
	e := &Event{Action: t.action, Index: index, Refresh: t.refresh}
	if existed {
		e.Prev = old.node(t.key, t.clock)
	}
	if t.action.Removes() {
		e.Node = removedNode(t.key, &old, index)
		if old.dir {
			e.removed = s.removedAt(index)
		}
		return e, nil
	}
	now, _, err := v.record(t.key, index)
	if err != nil {
		return nil, err
	}
	e.Node = now.node(t.key, t.clock)
	e.Node.ModifiedIndex = index
	return e, nil
}

// removedNode returns the node of an event that took r away.
func removedNode(k Key, r *record, index uint64) *Node {
	return &Node{Key: k, Dir: r.dir, CreatedIndex: r.created, ModifiedIndex: index}
}

// removedAt returns what Event.Removed asks for an event read from the
// history: a look at the tree as it was before. When that is no longer kept
// the answer is yes, because a watcher that is told of a removal too many
// looks again, and one that is told too few waits for ever.
func (s *Store) removedAt(index uint64) func(Key) bool {
	return func(k Key) bool {
		v, err := s.kv.since(index - 1)
		if err != nil {
			return true
		}
		defer v.release()
		_, found, err := v.record(k, index-1)
		return found || err != nil
	}
}

// trimHistory lets the oldest events go until h holds no more than are to be
// kept. staged is what is not published yet. The caller holds applyMu; the
// committer deletes the records later.
func (s *Store) trimHistory(v *view, h *head, staged []mutation) error {
	for h.count > s.opt.History {
		next, err := s.nextEvent(v, h, staged)
		if err != nil {
			return err
		}
		h.oldest, h.dropped = next, true
		h.count--
	}
	h.removals = h.removals.needed(historyBase(h))
	return nil
}

// upcomingEvents is how many indexes nextEvent looks up at once.
const upcomingEvents = 1024

// nextEvent returns the index of the event after the oldest one; there is one.
// When the indexes have no holes, as with one group, it is known without looking.
func (s *Store) nextEvent(v *view, h *head, staged []mutation) (uint64, error) {
	stride := uint64(s.opt.Groups)
	if h.newest-h.oldest == uint64(h.count-1)*stride {
		return h.oldest + stride, nil
	}
	for len(s.upcoming) > 0 && s.upcoming[0] <= h.oldest {
		s.upcoming = s.upcoming[1:]
	}
	if len(s.upcoming) == 0 {
		if err := s.lookUpEvents(v, h.oldest+1); err != nil {
			return 0, err
		}
	}
	if len(s.upcoming) > 0 {
		return s.upcoming[0], nil
	}
	for _, m := range staged {
		if index, ok := historyIndex(m.place); ok && index > h.oldest {
			return index, nil
		}
	}
	return 0, fmt.Errorf("store: no event after %d: %w", h.oldest, wire.ErrMalformed)
}

// lookUpEvents reads the indexes of the next published events into s.upcoming.
func (s *Store) lookUpEvents(v *view, from uint64) error {
	s.upcoming = s.upcoming[:0]
	return v.history(from, v.head.frontier, func(index uint64, _ string) bool {
		s.upcoming = append(s.upcoming, index)
		return len(s.upcoming) < upcomingEvents
	})
}
