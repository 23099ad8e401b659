package flat

import (
	"cmp"
	"errors"
	"iter"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store/v3kv"
)

// largeRevisionBytes returns the size above which the events of a revision are read in parts, for a store with that
// much memory. Smaller revisions are cheaper for many watchers, who share the events.
func largeRevisionBytes(memory int64) int {
	const least, most = 1 << 20, 32 << 20
	return int(min(max(cmp.Or(memory/64, most), least), most))
}

// errLargeRevision stops a page at its current revision.
var errLargeRevision = errors.New("the revision is too large for a page")

// checkSize is called before a page adds events of at least more bytes to a revision. A single event always fits.
func (p *eventPage) checkSize(revision uint64, more int) error {
	c := &p.current
	if c.revision != revision {
		c.revision, c.events, c.bytes = revision, len(p.events), p.bytes
	}
	if p.bounded && p.bytes-c.bytes+more > p.store.largeRevision {
		return errLargeRevision
	}
	return nil
}

// endAtLargeRevision returns the results of Events after errLargeRevision.
func (p *eventPage) endAtLargeRevision() ([]*mvccpb.Event, int64, error) {
	s, records, revision := p.store, p.records, p.current.revision
	if n := p.current.events; n > 0 {
		clear(p.events[n:])
		return p.events[:n], int64(revision), nil
	}
	var list string
	record, err := p.historyRecord(revision)
	if err == nil {
		list, err = p.changes(revision, &record)
	}
	if err != nil {
		return nil, 0, s.base.FailIfDamaged(err)
	}
	open := func(f v3kv.Filter) (v3kv.Reader, error) {
		r := &revisionReader{page: eventPage{records: records, previous: f.PrevKV}, revision: revision, list: list, filter: f}
		if err := s.viewHistory(&r.page.view); err != nil {
			return nil, err
		}
		if int64(revision) < r.page.head.compacted() {
			r.page.Release()
			return nil, rpctypes.ErrGRPCCompacted
		}
		r.next, r.stop = iter.Pull2(r.changes)
		return r, nil
	}
	return nil, int64(revision) + 1, &v3kv.RevisionError{Number: int64(revision), Open: open}
}

// revisionReader implements v3kv.Reader.
type revisionReader struct {
	page     eventPage // has the view, and collects each part
	revision uint64
	list     string // of all changes of the revision
	filter   v3kv.Filter

	next      func() (mvccpb.Event_EventType, string, bool) // pulls from changes
	stop      func()
	malformed error            // of list
	ahead     []*indexedChange // pulled from next, and not yet returned
}

// changes yields the changes that the reader selects. A key is valid until the next change.
func (r *revisionReader) changes(yield func(mvccpb.Event_EventType, string) bool) {
	err := readChanges(r.list, func(kind mvccpb.Event_EventType, key string) error {
		dropped := kind == mvccpb.Event_PUT && r.filter.NoPut || kind == mvccpb.Event_DELETE && r.filter.NoDelete
		if !dropped && r.page.matches(key, false) && !yield(kind, key) {
			return errStop
		}
		return nil
	})
	if !errors.Is(err, errStop) {
		r.malformed = err
	}
}

func (r *revisionReader) Measure(each func(size int)) error {
	var kv mvccpb.KeyValue
	sizeOf := func(e *entry) int {
		e.value = ""
		return fieldBytes(proto.Size(e.fill(&kv)) + fieldBytes(e.size))
	}
	measure := func(c *indexedChange) error {
		var e, previous entry
		hasPrevious, err := r.page.getVersions(&e, &previous, r.revision, c.kind, c.key())
		if err != nil {
			return err
		}
		size := sizeOf(&e)
		if c.kind != mvccpb.Event_PUT {
			size += 2 // the tag and value of the type
		}
		if hasPrevious {
			size += sizeOf(&previous)
		}
		each(size)
		return nil
	}
	next, stop := iter.Pull2(r.changes)
	defer stop()
	r.page.maxBytes = 0 // no value is needed
	for {
		batch := r.pull(nil, next, r.page.store.limits.batch)
		if len(batch) == 0 {
			return r.page.store.base.FailIfDamaged(r.malformed)
		}
		if err := r.page.eachPrefetched(batch, measure); err != nil {
			return r.page.store.base.FailIfDamaged(err)
		}
	}
}

// pull fills batch up to n changes, or until next has no more.
func (r *revisionReader) pull(batch []*indexedChange, next func() (mvccpb.Event_EventType, string, bool), n int) []*indexedChange {
	for len(batch) < n {
		kind, key, more := next()
		if !more {
			break
		}
		batch = append(batch, &indexedChange{stored: recordSpace + key, revision: int64(r.revision), kind: kind})
	}
	return batch
}

// eachPrefetched calls each for changes of one revision, whose records it has read together. A read for each key would
// cost several times as much once the revision is too large for the memtables.
func (p *eventPage) eachPrefetched(changes []*indexedChange, each func(*indexedChange) error) error {
	defer p.DropPrefetched()
	if err := p.prefetch(changes); err != nil {
		return err
	}
	for _, c := range changes {
		if err := each(c); err != nil {
			return err
		}
	}
	return nil
}

func (r *revisionReader) Next(limit int) ([]*mvccpb.Event, error) {
	p := &r.page
	defer func() { p.events, p.bytes, p.last = nil, 0, entry{} }() // so that the reader keeps no value
	p.maxBytes = v3kv.PartBytes
	add := func(c *indexedChange) error {
		if p.bytes >= p.maxBytes {
			return nil // it stays ahead
		}
		r.ahead = r.ahead[1:]
		return p.addEvent(r.revision, c.kind, c.key())
	}
	for len(p.events) < limit && p.bytes < p.maxBytes {
		n := min(limit-len(p.events), p.store.limits.batch)
		r.ahead = r.pull(r.ahead, r.next, n)
		if len(r.ahead) == 0 {
			break
		}
		if err := p.eachPrefetched(r.ahead[:min(n, len(r.ahead))], add); err != nil {
			return nil, p.store.base.FailIfDamaged(err)
		}
	}
	return p.events, p.store.base.FailIfDamaged(r.malformed)
}

func (r *revisionReader) Close() {
	r.stop()
	r.page.Release()
}
