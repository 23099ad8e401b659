package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// eventRef is the stored form of an event: which key changed, and how. The node and its predecessor
// are not repeated, because they are kept as versions of the key (docs/internals/design.md §6).
type eventRef struct {
	action  Action
	refresh bool
	clock   int64 // the group clock at the event: TTLs are shown as they were then
	key     Key

	continues bool   // the event before it is of the same batch
	time      int64  // Command.Time
	user      string // Command.User
}

// The flags of an encoded eventRef. They are part of the layout of the database.
const (
	refRefresh = 1 << iota
	refContinues
	refTime // the time follows the clock
	refUser // the user follows
	refFlagsEnd
)

func (ref *eventRef) encode() string {
	var buf [mvcc.ShortKeyBytes]byte
	b := binary.AppendVarint(append(buf[:0], byte(ref.action), 0), ref.clock)
	if ref.refresh {
		b[1] |= refRefresh
	}
	if ref.continues {
		b[1] |= refContinues
	}
	if ref.time != 0 {
		b[1] |= refTime
		b = binary.AppendVarint(b, ref.time)
	}
	if ref.user != "" {
		b[1] |= refUser
		b = wire.AppendText(b, ref.user)
	}
	return string(append(b, ref.key.path...))
}

func decodeEventRef(s string) (eventRef, error) {
	in := wire.NewReader(s)
	action, flags := Action(in.Byte()), in.Byte()
	ref := eventRef{action: action, refresh: flags&refRefresh != 0, continues: flags&refContinues != 0, clock: in.Varint()}
	if flags&refTime != 0 {
		ref.time = in.Varint()
	}
	if flags&refUser != 0 {
		ref.user = in.Text()
	}
	if flags >= refFlagsEnd {
		in.Fail()
	}
	ref.key.path = in.Rest()
	if in.Err() != nil || ref.action < ActionCreate || ref.action > ActionExpire || ref.key.IsRoot() || !wire.CanonicalPath(ref.key.path) {
		return eventRef{}, fmt.Errorf("store: read history: %w", wire.ErrMalformed)
	}
	return ref, nil
}

// viewFromEvent returns a view that may read the events from the given index on.
func (s *Store) viewFromEvent(from uint64) (view, error) {
	low := from
	if low > 0 {
		low-- // what was there before the first event
	}
	v, err := s.viewFrom(low)
	if err != nil {
		return view{}, s.historyError(err, from)
	}
	if from < v.head.HistoryStart() {
		v.Release()
		return view{}, s.historyError(mvcc.ErrCompacted, from)
	}
	return v, nil
}

func (s *Store) historyError(err error, from uint64) error {
	if !errors.Is(err, mvcc.ErrCompacted) {
		return fmt.Errorf("store: read history: %w", err)
	}
	h := s.engine.Head()
	return &Error{
		Code:  CodeEventIndexCleared,
		Cause: fmt.Sprintf("the requested history has been cleared [%d/%d]", h.HistoryStart(), from),
		Index: h.Frontier,
	}
}

// readEvents returns the events with indexes from…to, ascending, at most max of them.
// They equal those that Apply returned, Removed included.
func (s *Store) readEvents(v *view, from, to uint64, limit int) ([]*Event, error) {
	var events []*Event
	var failed error
	err := v.History(from, to, func(index uint64, value string) bool {
		var ref eventRef
		if ref, failed = decodeEventRef(value); failed != nil {
			return false
		}
		var e *Event
		if e, failed = s.readEvent(v, index, &ref); failed != nil {
			return false
		}
		events = append(events, e)
		return len(events) < limit
	})
	return events, s.failIfDamaged(errors.Join(err, failed))
}

// readEvent reconstructs an event from its reference.
func (s *Store) readEvent(v *view, index uint64, ref *eventRef) (*Event, error) {
	e := &Event{Action: ref.action, Index: index, Refresh: ref.refresh}
	if !ref.action.Removes() { // the newer version first; see mvcc.View.ReadBack
		now, _, err := v.record(ref.key, index)
		if err != nil {
			return nil, err
		}
		e.Node = now.node(ref.key, ref.clock)
		e.Node.ModifiedIndex = index
	}
	old, existed, err := v.record(ref.key, index-1)
	if err != nil {
		return nil, err
	}
	if existed {
		e.Prev = old.node(ref.key, ref.clock)
	}
	if ref.action.Removes() {
		e.Node = removedNode(ref.key, &old, index)
		if old.dir {
			e.removed = s.removedAt(index)
		}
	}
	return e, nil
}

// removedNode returns Event.Node for the removal of r.
func removedNode(k Key, r *record, index uint64) *Node {
	return &Node{Key: k, Dir: r.dir, CreatedIndex: r.created, ModifiedIndex: index}
}

// removedAt returns an Event.removed that looks the key up in the tree before index. If that tree
// is no longer kept, it returns true: after a needless event a watcher only reads again, but after
// a missed event it waits for ever.
func (s *Store) removedAt(index uint64) func(Key) bool {
	return func(k Key) bool {
		v, err := s.viewFrom(index - 1)
		if err != nil {
			return true
		}
		defer v.Release()
		_, found, err := v.record(k, index-1)
		return found || err != nil
	}
}

// trimArguments holds copies of what TrimHistory takes by pointer. It is called through an interface, so a
// pointer into the caller's transaction would make Go allocate every transaction on the heap.
type trimArguments struct {
	view   mvcc.View
	bounds mvcc.Bounds
}

// trimHistory shortens the history in h to Options.History events. staged holds the unpublished
// mutations. The caller holds applyMu.
func (s *Store) trimHistory(v *view, h *head, staged []mvcc.Mutation) error {
	s.trimming = trimArguments{view: v.View, bounds: h.Bounds}
	err := s.base.TrimHistory(&s.trimming.view, &s.trimming.bounds, s.opt.History, staged)
	h.Bounds = s.trimming.bounds
	s.trimming = trimArguments{}
	h.removals = h.removals.needed(h.Base())
	return err
}

// shrinkHistory trims the history of a database that was written with a larger Options.History. No
// command may be applied concurrently.
func (s *Store) shrinkHistory() error {
	v, err := s.currentView()
	if err != nil {
		return err
	}
	defer v.Release()
	h := v.head
	if err := s.trimHistory(&v, &h, nil); err != nil {
		return err
	}
	s.engine.SetHead(h)
	return nil
}
