package store

import "errors"

// HistoryQuery asks for events of the past.
type HistoryQuery struct {
	From, To uint64 // their indexes
	Scope    Scope

	// At most so many events are returned. Only a single one may hold more
	// than so many bytes of keys and values.
	Events, Bytes int
}

// ReadHistory returns events that the query's scope includes, ascending, and the
// index to go on from: there are no others before it. That may be before To
// without any event, so that no call takes long. Events equal those that Apply
// returned. Indexes that have not happened yet are not waited for.
//
// Of many calls at once a few are served at a time, in turn, so that those who
// look back leave room for those who write.
//
// The error is a *Error with code 401 if From is below the oldest event that
// is kept while something was dropped, also when no events are asked for;
// anything else says that the history cannot be read.
func (s *Store) ReadHistory(q HistoryQuery) (events []*Event, next uint64, err error) {
	v, err := s.viewFromEvent(q.From)
	if err != nil {
		return nil, 0, err
	}
	defer v.release()
	if q.Events <= 0 {
		return nil, q.From, nil
	}
	s.filter.slots <- struct{}{}
	defer func() { <-s.filter.slots }()
	l := s.newHistoryScan(&v, q)
	err = l.run()
	return l.events, l.next, s.failIfDamaged(err)
}

// maxScannedRefs is about how many records of the history one call looks at.
const maxScannedRefs = 4096

// historyScan is one call of ReadHistory.
type historyScan struct {
	store    *Store
	view     *view
	query    HistoryQuery
	prints   scopePrints
	presence presence // of a node at the scope's key, before next
	next     uint64
	events   []*Event
	bytes    int
	scanned  int // looked at so far

	// onMatch, if set, gets the events that are wanted; none is read or collected then.
	onMatch func(match)
}

func (s *Store) newHistoryScan(v *view, q HistoryQuery) *historyScan {
	q.To = min(q.To, v.head.frontier)
	return &historyScan{store: s, view: v, query: q, next: q.From, prints: s.filter.fingerprints(q.Scope)}
}

// presence is whether there is a node, as far as it is known.
type presence uint8

const (
	unknown presence = iota
	present
	absent
)

func (l *historyScan) run() error {
	for l.next <= l.query.To && !l.full() && l.scanned < maxScannedRefs {
		b, err := l.block()
		if err != nil {
			return err
		}
		if l.query.Scope.Hidden || b.mayMatch(&l.prints) { // hidden nodes leave no marks on directories
			if err := l.read(min(b.to, l.query.To)); err != nil {
				return err
			}
			continue
		}
		l.next = b.to + 1
		l.presence = unknown
	}
	l.next = min(l.next, max(l.query.From, l.query.To+1))
	return nil
}

func (l *historyScan) full() bool {
	return len(l.events) >= l.query.Events || len(l.events) > 0 && l.bytes >= l.query.Bytes
}

// block returns the block that next is in. The newest events are in none until
// there are enough of them.
func (l *historyScan) block() (*block, error) {
	f, frontier := l.store.filter, l.view.head.frontier
	b, gap := f.find(l.view.db, l.next)
	if b != nil {
		return b, nil
	}
	// Whoever looks back begins elsewhere; blocks do not.
	width := uint64(f.size * l.store.opt.Groups)
	b = &block{from: max(gap.from, l.next-l.next%width), to: min(gap.to, frontier)}
	if b.to == frontier && frontier-b.from < width-1 {
		b.matchAll = true
		return b, nil
	}
	n := 0
	var failed error
	err := l.view.history(b.from, b.to, func(index uint64, value string) bool {
		var t eventRef
		if t, failed = decodeEventRef(value); failed != nil {
			return false
		}
		b.add(f.seed, &t)
		if n++; n == f.size {
			b.to = index
		}
		return n < f.size
	})
	l.scanned += n
	if err = errors.Join(err, failed); err != nil {
		return nil, err
	}
	b.finish()
	if n == f.size || b.to == gap.to {
		f.insert(l.view.db, b, l.view.head.begin())
	}
	return b, nil
}

// read looks at the events up to the given one, until there are enough.
func (l *historyScan) read(to uint64) error {
	var failed error
	stopped := false
	err := l.view.history(l.next, to, func(index uint64, value string) bool {
		l.scanned++
		l.next = index + 1
		var fits bool
		if fits, failed = l.visit(index, value); !fits {
			l.next = index
		}
		stopped = failed != nil || !fits || l.full()
		return !stopped
	})
	if !stopped {
		l.next = to + 1
	}
	return errors.Join(err, failed)
}

// visit takes the event with the given index if it is wanted. Nothing of the
// tree is read for others. It reports false if there is no room for the event.
func (l *historyScan) visit(index uint64, value string) (fits bool, err error) {
	t, err := decodeEventRef(value)
	if err != nil {
		return false, err
	}
	if wanted, err := l.wants(&t, index); err != nil || !wanted {
		return true, err
	}
	if l.onMatch != nil {
		l.onMatch(match{index, t})
		return true, nil
	}
	e, err := l.store.readEvent(l.view, index, &t)
	if err != nil {
		return false, err
	}
	if l.bytes += e.size(); len(l.events) > 0 && l.bytes > l.query.Bytes {
		return false, nil
	}
	l.events = append(l.events, e)
	return true, nil
}

// wants reports whether the scope includes the event. The tree is asked only when a
// directory above its key was removed, and not again before something can have
// been made there.
func (l *historyScan) wants(t *eventRef, index uint64) (bool, error) {
	scope := l.query.Scope
	c := scope.relevance(t.key, t.action, t.refresh)
	if c != relevantIfExisted {
		if t.key == scope.Key && t.action.Removes() {
			l.presence = absent
		} else if scope.Key.Contains(t.key) {
			l.presence = present
		}
		return c == relevant, nil
	}
	if l.presence == unknown {
		_, found, err := l.view.record(scope.Key, index-1)
		if err != nil {
			return false, err
		}
		if found {
			l.presence = present
		}
	}
	was := l.presence
	l.presence = absent
	return was == present, nil
}
