package store

import "errors"

// HistoryQuery selects events of the history.
type HistoryQuery struct {
	From, To uint64 // range of indexes, inclusive
	Scope    Scope

	// Events and Bytes limit the number of events, and the size of their keys and values. The first
	// event is returned even if it exceeds Bytes.
	Events, Bytes int
}

// ReadHistory returns the events that match q, ascending, and the index at which to continue. The
// work of a call is bounded, so it may stop before q.To even without an event. The events equal
// those that Apply returned. It does not wait for future indexes.
//
// Only a few calls run at a time, to leave processors for writes.
//
// The error is an *Error with code 401 if q.From is before the start of the history, even if
// q.Events is 0. Any other error means that the history cannot be read.
func (s *Store) ReadHistory(q HistoryQuery) (events []*Event, next uint64, err error) {
	v, err := s.viewFromEvent(q.From)
	if err != nil {
		return nil, 0, err
	}
	defer v.Release()
	if q.Events <= 0 {
		return nil, q.From, nil
	}
	s.filter.slots <- struct{}{}
	defer func() { <-s.filter.slots }()
	sc := s.newHistoryScan(&v, q)
	err = sc.run()
	return sc.events, sc.next, s.failIfDamaged(err)
}

// maxScannedRefs is the approximate number of event references that one run examines.
const maxScannedRefs = 4096

// historyScan searches a range of the history for the events of one scope.
type historyScan struct {
	store    *Store
	view     *view
	query    HistoryQuery
	prints   scopePrints
	presence presence // of a node at the scope's key, before next
	next     uint64
	events   []*Event
	bytes    int
	scanned  int // event references examined in this run

	// onMatch, if set, receives the matching references, and no events are read or collected.
	onMatch func(match)
}

func (s *Store) newHistoryScan(v *view, q HistoryQuery) *historyScan {
	q.To = min(q.To, v.head.Frontier)
	return &historyScan{store: s, view: v, query: q, next: q.From, prints: s.filter.fingerprints(q.Scope)}
}

// presence records whether a node exists.
type presence uint8

const (
	unknown presence = iota
	present
	absent
)

func (sc *historyScan) run() error {
	for sc.next <= sc.query.To && !sc.full() && sc.scanned < maxScannedRefs {
		b, err := sc.block()
		if err != nil {
			return err
		}
		if sc.query.Scope.Hidden || b.mayMatch(&sc.prints) { // block.dirs omits hidden nodes
			if err := sc.read(min(b.to, sc.query.To)); err != nil {
				return err
			}
			continue
		}
		sc.next = b.to + 1
		sc.presence = unknown
	}
	sc.next = min(sc.next, max(sc.query.From, sc.query.To+1))
	return nil
}

func (sc *historyScan) full() bool {
	return len(sc.events) >= sc.query.Events || len(sc.events) > 0 && sc.bytes >= sc.query.Bytes
}

// block returns the filter block that contains the next index, and builds it if needed. While the
// newest events are too few for a block, they get a temporary one that matches everything.
func (sc *historyScan) block() (*block, error) {
	f, frontier := sc.store.filter, sc.view.head.Frontier
	b, gap := f.find(sc.view.DB(), sc.next)
	if b != nil {
		return b, nil
	}
	// Align blocks, so that scans from different indexes can share them.
	width := uint64(f.size * sc.store.opt.Groups)
	b = &block{from: max(gap.from, sc.next-sc.next%width), to: min(gap.to, frontier)}
	if b.to == frontier && frontier-b.from < width-1 {
		b.matchAll = true
		return b, nil
	}
	n := 0
	var failed error
	err := sc.view.History(b.from, b.to, func(index uint64, value string) bool {
		var ref eventRef
		if ref, failed = decodeEventRef(value); failed != nil {
			return false
		}
		b.add(f.seed, &ref)
		if n++; n == f.size {
			b.to = index
		}
		return n < f.size
	})
	sc.scanned += n
	if err = errors.Join(err, failed); err != nil {
		return nil, err
	}
	b.finish()
	if n == f.size || b.to == gap.to {
		f.insert(sc.view.DB(), b, sc.view.head.HistoryStart())
	}
	return b, nil
}

// read visits the events up to index to, or until the result is full.
func (sc *historyScan) read(to uint64) error {
	var failed error
	stopped := false
	err := sc.view.History(sc.next, to, func(index uint64, value string) bool {
		sc.scanned++
		sc.next = index + 1
		var fits bool
		if fits, failed = sc.visit(index, value); !fits {
			sc.next = index
		}
		stopped = failed != nil || !fits || sc.full()
		return !stopped
	})
	if !stopped {
		sc.next = to + 1
	}
	return errors.Join(err, failed)
}

// visit adds an event to the result if it matches; only then are its nodes read. It returns false
// if the event does not fit.
func (sc *historyScan) visit(index uint64, value string) (fits bool, err error) {
	ref, err := decodeEventRef(value)
	if err != nil {
		return false, err
	}
	if wanted, err := sc.wants(&ref, index); err != nil || !wanted {
		return true, err
	}
	if sc.onMatch != nil {
		sc.onMatch(match{index, ref})
		return true, nil
	}
	e, err := sc.store.readEvent(sc.view, index, &ref)
	if err != nil {
		return false, err
	}
	if sc.bytes += e.size(); len(sc.events) > 0 && sc.bytes > sc.query.Bytes {
		return false, nil
	}
	sc.events = append(sc.events, e)
	return true, nil
}

// wants reports whether the scope includes the event. For the removal of an ancestor that depends
// on whether the scope's key existed. The scan tracks this from the events it passes, and reads the
// tree only if it does not know.
func (sc *historyScan) wants(ref *eventRef, index uint64) (bool, error) {
	scope := sc.query.Scope
	c := scope.relevance(ref.key, ref.action, ref.refresh)
	if c != relevantIfExisted {
		if ref.key == scope.Key && ref.action.Removes() {
			sc.presence = absent
		} else if scope.Key.Contains(ref.key) {
			sc.presence = present
		}
		return c == relevant, nil
	}
	if sc.presence == unknown {
		_, found, err := sc.view.record(scope.Key, index-1)
		if err != nil {
			return false, err
		}
		if found {
			sc.presence = present
		}
	}
	was := sc.presence
	sc.presence = absent
	return was == present, nil
}
