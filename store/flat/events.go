package flat

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// EventQuery selects events from the history.
type EventQuery struct {
	Key, RangeEnd []byte // as in a request
	From, To      int64  // the first and the last revision; a To of 0 means the present one
	PrevKV        bool   // events have PrevKv, except those up to the compacted revision
	NoPut         bool   // the caller drops puts, so they may be missing
	MaxBytes      int    // no further revision is read once the events have about this size; 0 means 1 MiB
}

const (
	defaultPageBytes = 1 << 20
	maxExamined      = 16 << 10 // changes after which a call of Events begins no further revision
	eventOverhead    = 192      // bytes of an event in memory beside its keys and values
)

// Events returns a page of the history: all matching events of the revisions from q.From up to, but not
// including, next. The work of a call is bounded, so a page may be empty though more follow. The error is
// rpctypes.ErrGRPCCompacted if q.From is below the compacted revision, unless a [Trim] has dropped nothing
// that the query needs. Finding that out may take a pass over the keys of the range.
//
// A negative q.MaxBytes counts as its absolute value, and also keeps large revisions out of memory: a page ends
// before such a revision, or else has no events, a valid next, and a *v3kv.RevisionError as its error.
func (s *Store) Events(q EventQuery) (events []*mvccpb.Event, next int64, err error) {
	var p eventPage
	if err := s.viewHistory(&p.view); err != nil {
		return nil, 0, err
	}
	defer p.Release()
	if next, err = p.read(q); errors.Is(err, errLargeRevision) {
		return p.endAtLargeRevision()
	} else if err != nil {
		return nil, 0, s.base.FailIfDamaged(err)
	}
	return p.events, next, nil
}

// read fills the page, and returns the first revision that it does not cover.
func (p *eventPage) read(q EventQuery) (next int64, err error) {
	p.records, p.previous, p.bounded = recordsOf(q.Key, q.RangeEnd), q.PrevKV, q.MaxBytes < 0
	last := min(cmp.Or(q.To, p.head.revision()), p.head.revision())
	if compacted := p.head.compacted(); q.From < compacted {
		return min(compacted, max(q.From, last)+1), p.resume(q)
	}
	next = max(q.From, int64(p.head.Oldest))
	if p.head.Events == 0 || next > last {
		return max(q.From, last+1), nil
	}
	if p.records.Single() {
		var e entry
		if found, err := p.get(&e, p.records.Start[len(recordSpace):], uint64(last)); err != nil || found && e.mod < next {
			return last + 1, err
		}
	}
	for p.maxBytes = cmp.Or(max(q.MaxBytes, -q.MaxBytes), defaultPageBytes); next <= last && err == nil && !p.full(); {
		next, err = p.advance(next, last)
	}
	return next, err
}

// full reports whether the page takes no further revision.
func (p *eventPage) full() bool { return p.bytes >= p.maxBytes || p.examined >= maxExamined }

// advance adds revisions from next on, and returns the first one that it has not added. A page reads the history
// itself where no index helps, for as long as that has mostly its own keys.
func (p *eventPage) advance(next, last int64) (int64, error) {
	if p.discard {
		return p.addRevisions(next, last, p.full)
	}
	changes, end, err := p.findChanges(next, last)
	switch {
	case err != nil:
		return 0, err
	case end == next:
		return p.addRevisions(next, last, func() bool { return p.full() || p.needsIndex() })
	}
	defer p.DropPrefetched()
	if err := p.prefetch(changes); err != nil {
		return 0, err
	}
	for i, c := range changes {
		if i > 0 && c.revision != changes[i-1].revision && p.bytes >= p.maxBytes {
			return c.revision, nil
		}
		if c.long {
			_, err = p.addRevisions(c.revision, c.revision, p.full)
		} else {
			err = p.addEvent(uint64(c.revision), c.kind, c.key())
		}
		if err != nil {
			return 0, err
		}
	}
	return end, nil
}

func (p *eventPage) needsIndex() bool { return p.missed >= p.store.limits.missed+len(p.events) }

// findChanges returns a batch of the matching changes from the revision next on, and the first revision that it
// does not cover. It stops where the history has no index, unless the page needs one.
func (p *eventPage) findChanges(next, last int64) (batch []*indexedChange, _ int64, err error) {
	for next <= last && len(batch) < p.store.limits.batch && !p.full() {
		b, found := p.store.events.find(next)
		p.examined += len(b.cover)
		if found && !slices.ContainsFunc(b.cover, func(prefix string) bool { return p.matches(prefix, true) }) {
			next = min(b.last, last) + 1
			continue
		}
		changes := b.changes.Value()
		if !found || changes == nil {
			if !p.needsIndex() {
				break
			}
			if b, changes, err = p.sortBlock(next); err != nil {
				return nil, 0, err
			}
		}
		var room [64]int32
		for _, i := range changes.matching(room[:0], p.records, next, last) {
			c := &changes.list[i]
			if n := len(batch); n >= p.store.limits.batch && c.revision != batch[n-1].revision {
				return batch, c.revision, nil
			}
			if p.examined++; !c.long || p.matches(c.key(), true) {
				batch = append(batch, c)
			}
		}
		next = max(next, min(b.last, last)+1)
	}
	return batch, next, nil
}

// prefetch reads the records of some changes together, and then as many of their values as fit the page.
func (p *eventPage) prefetch(changes []*indexedChange) error {
	records := make([]mvcc.Lookup, 0, len(changes))
	for _, c := range changes {
		if c.long {
			continue
		}
		if c.kind == mvccpb.Event_PUT {
			records = append(records, mvcc.Lookup{Key: c.stored, At: uint64(c.revision)})
		}
		if p.previous && c.revision > p.head.compacted() {
			records = append(records, mvcc.Lookup{Key: c.stored, At: uint64(c.revision - 1)})
		}
	}
	if len(records) < 2 {
		return nil
	}
	if err := p.Prefetch(records); err != nil {
		return err
	}
	var values []mvcc.Lookup
	room := p.maxBytes - p.bytes
	for _, l := range records {
		var e entry
		if l.Version.Tombstone {
			continue
		}
		if err := e.decode(l.Key[len(recordSpace):], l.Version); err != nil {
			return err
		}
		if room -= e.size; room < 0 {
			break
		}
		if !e.loaded() {
			values = append(values, mvcc.Lookup{Key: valueKey(e.key, 0), At: l.At})
		}
	}
	return p.Prefetch(values)
}

// addRevisions adds at least the revision next, and those up to last until stop is true. It returns the
// first one that it has not added.
func (p *eventPage) addRevisions(next, last int64, stop func() bool) (int64, error) {
	return p.eachRevision(next, last, func(revision int64, record *historyRecord) (bool, error) {
		err := p.addRevision(uint64(revision), record)
		return !stop(), err
	})
}

// eventPage is the state of one call of Events.
type eventPage struct {
	view
	records  keyrange.Range
	previous bool
	maxBytes int
	discard  bool // the events are only read, for Verify
	bounded  bool // it takes no large revision

	// current is the revision that is being added, and the size of the page before it.
	current struct {
		revision      uint64
		events, bytes int
	}

	events          []*mvccpb.Event
	bytes, examined int
	missed          int   // changes of other keys that it has read
	last            entry // the last put, which is the previous version for the next event of a busy key
}

// matches reports whether the query selects a key, or with prefix set any key that begins with it.
func (p *eventPage) matches(key string, prefix bool) bool {
	from := p.records.Start[len(recordSpace):]
	return (key >= from || prefix && strings.HasPrefix(from, key)) &&
		(p.records.End == recordEnd || key < p.records.End[len(recordSpace):])
}

func (p *eventPage) addRevision(revision uint64, record *historyRecord) error {
	if p.examined++; record.pieces > 0 && !p.matches(record.list, true) {
		p.missed++
		return nil
	}
	if record.pieces > 0 && !p.discard {
		return p.addLongRevision(revision, record)
	}
	list, err := p.changes(revision, record)
	if err != nil {
		return err
	}
	return readChanges(list, func(kind mvccpb.Event_EventType, key string) error {
		if p.examined++; !p.matches(key, false) {
			p.missed++
			return nil
		}
		return p.addEvent(revision, kind, strings.Clone(key))
	})
}

// getVersions reads the record of a change into e, and the record before it into previous if the event has PrevKv.
// If previous has that key already, it is taken to be that record.
func (p *eventPage) getVersions(e, previous *entry, revision uint64, kind mvccpb.Event_EventType, key string) (hasPrevious bool, _ error) {
	if *e = (entry{key: key, mod: int64(revision)}); kind == mvccpb.Event_PUT {
		if found, err := p.get(e, key, revision); err != nil || !found || e.mod != int64(revision) {
			return false, cmp.Or(err, lostVersion(key, revision))
		}
	}
	hasPrevious = p.previous && e.version != 1 && int64(revision) > p.head.compacted()
	if hasPrevious && previous.key != key {
		if found, err := p.get(previous, key, revision-1); err != nil || !found {
			return false, cmp.Or(err, lostVersion(key, revision-1))
		}
	}
	return hasPrevious, nil
}

func (p *eventPage) addEvent(revision uint64, kind mvccpb.Event_EventType, key string) error {
	if err := p.checkSize(revision, 0); err != nil {
		return err
	}
	var e entry
	hasPrevious, err := p.getVersions(&e, &p.last, revision, kind, key)
	if err != nil {
		return err
	}
	if err := p.load(&e, revision); err != nil {
		return err
	}
	var previous *entry
	if hasPrevious {
		previous = &p.last
		if err := p.load(previous, revision-1); err != nil {
			return err
		}
		p.bytes += int(previous.bytes())
	}
	if !p.discard {
		p.events = append(p.events, newEvent(kind, &e, previous))
	}
	p.bytes += len(key) + e.size + eventOverhead
	p.last = e
	return nil
}

func lostRevision(revision int64) error {
	return fmt.Errorf("store: revision %d is missing from the history: %w", revision, wire.ErrMalformed)
}

func lostVersion(key string, revision uint64) error {
	return fmt.Errorf("store: the history names the v3 key %.200q, which is missing at revision %d: %w", key, revision, wire.ErrMalformed)
}
