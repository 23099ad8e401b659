package flat

import (
	"cmp"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/keyrange"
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
func (s *Store) Events(q EventQuery) (events []*mvccpb.Event, next int64, err error) {
	var p eventPage
	if err := s.viewHistory(&p.view); err != nil {
		return nil, 0, err
	}
	defer p.Release()
	if next, err = p.read(q); err != nil {
		return nil, 0, s.base.FailIfDamaged(err)
	}
	return p.events, next, nil
}

// read fills the page, and returns the first revision that it does not cover.
func (p *eventPage) read(q EventQuery) (next int64, err error) {
	p.records, p.previous = recordsOf(q.Key, q.RangeEnd), q.PrevKV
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
	for p.maxBytes = cmp.Or(q.MaxBytes, defaultPageBytes); next <= last && err == nil && !p.full(); {
		first := next - next%blockRevisions
		end := min(last, first+blockRevisions-1)
		var quiet bool
		if quiet, err = p.isQuiet(first); quiet {
			next = end + 1
		} else if err == nil {
			next, err = p.addRevisions(next, end)
		}
	}
	return next, err
}

// full reports whether the page takes no further revision.
func (p *eventPage) full() bool { return p.bytes >= p.maxBytes || p.examined >= maxExamined }

// addRevisions adds at least the revision next, and those up to last until the page is full. It returns the
// first one that it has not added.
func (p *eventPage) addRevisions(next, last int64) (int64, error) {
	var failed error
	full := false
	err := p.History(uint64(next), uint64(last), func(revision uint64, record string) bool {
		if revision != uint64(next) {
			return false
		}
		failed = p.addRevision(revision, record)
		next++
		full = p.full()
		return failed == nil && !full
	})
	if err = cmp.Or(err, failed); err == nil && !full && next <= last {
		err = lostRevision(next)
	}
	return next, err
}

// eventPage is the state of one call of Events.
type eventPage struct {
	view
	records  keyrange.Range
	previous bool
	maxBytes int
	discard  bool // the events are only read, for Verify

	events          []*mvccpb.Event
	bytes, examined int
	last            entry // the last put, which is the previous version for the next event of a busy key
}

// matches reports whether the query selects a key, or with prefix set any key that begins with it.
func (p *eventPage) matches(key string, prefix bool) bool {
	from := p.records.Start[len(recordSpace):]
	return (key >= from || prefix && strings.HasPrefix(from, key)) &&
		(p.records.End == recordEnd || key < p.records.End[len(recordSpace):])
}

func (p *eventPage) addRevision(revision uint64, encoded string) error {
	record, err := decodeHistoryRecord(revision, encoded)
	if p.examined++; err != nil || record.pieces > 0 && !p.matches(record.list, true) {
		return err
	}
	if record.pieces > 0 && !p.discard {
		return p.addLongRevision(revision, &record)
	}
	list, err := p.changes(revision, &record)
	if err != nil {
		return err
	}
	return readChanges(list, func(kind mvccpb.Event_EventType, key string) error {
		if p.examined++; !p.matches(key, false) {
			return nil
		}
		return p.addEvent(revision, kind, strings.Clone(key))
	})
}

func (p *eventPage) addEvent(revision uint64, kind mvccpb.Event_EventType, key string) error {
	e := entry{key: key, mod: int64(revision)}
	if kind == mvccpb.Event_PUT {
		if found, err := p.getLoaded(&e, key, revision); err != nil || !found || e.mod != int64(revision) {
			return cmp.Or(err, lostVersion(key, revision))
		}
	}
	var previous *entry
	if p.previous && e.version != 1 && int64(revision) > p.head.compacted() {
		if previous = &p.last; p.last.key != key {
			if found, err := p.getLoaded(previous, key, revision-1); err != nil || !found {
				return cmp.Or(err, lostVersion(key, revision-1))
			}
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
