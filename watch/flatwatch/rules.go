package flatwatch

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/watch/internal/hub"
)

// event is one change in the two forms that watchers ask for. All watchers share both.
type event struct {
	bare *mvccpb.Event // without PrevKv
	full *mvccpb.Event // with PrevKv if the key existed; nil if the store has not loaded that
}

func newEvent(e *mvccpb.Event) event {
	switch {
	case e.PrevKv != nil:
		return event{bare: &mvccpb.Event{Type: e.Type, Kv: e.Kv}, full: e}
	case e.Kv.CreateRevision == e.Kv.ModRevision:
		return event{bare: e, full: e}
	}
	return event{bare: e}
}

func (e event) revision() uint64 { return uint64(e.bare.Kv.ModRevision) }

// span is the keys from start up to, but without, end.
type span struct {
	start, end string // an empty end means no bound
}

// spanOf reads a key and a range's end as etcd does (docs/internals/v3-contract.md §1 and §6).
func spanOf(key, rangeEnd []byte) span {
	if len(key) == 0 {
		key = []byte{0}
	}
	switch string(rangeEnd) {
	case "":
		end := string(key) + "\x00"
		return span{end[:len(key)], end}
	case "\x00":
		return span{start: string(key)}
	}
	return span{string(key), string(rangeEnd)}
}

// single reports whether s has one key only.
func (s span) single() bool {
	n := len(s.start)
	return len(s.end) == n+1 && s.end[n] == 0 && s.end[:n] == s.start
}

// before reports whether key is below the end of a span.
func before(key []byte, end string) bool { return end == "" || string(key) < end }

// filter says which events a watcher wants, and in which form.
type filter struct {
	group *group // of its span
	slot  int    // its place in the group while it is live; the registry's own

	// bareAt is the watcher's start if the history was compacted there or later, or 0. As in etcd, the events of
	// that revision have no previous values, even if the tail still has them.
	bareAt uint64

	noPut, noDelete, previous bool

	hasRead bool // the present poll has read the stored history; the reader's own
}

func newFilter(r *pb.WatchCreateRequest) filter {
	return filter{
		noPut:    slices.Contains(r.Filters, pb.WatchCreateRequest_NOPUT),
		noDelete: slices.Contains(r.Filters, pb.WatchCreateRequest_NODELETE),
		previous: r.PrevKv,
	}
}

// wantsType reports whether f lets events of e's type pass.
func (f *filter) wantsType(e event) bool {
	if e.bare.Type == mvccpb.Event_DELETE {
		return !f.noDelete
	}
	return !f.noPut
}

// rules are the hub.Rules of the flat key space.
type rules struct{}

// eventOverhead is about the memory of an event's messages, without keys and values.
const eventOverhead = 400

func (rules) Index(e event) uint64 { return e.revision() }

func (rules) Size(e event) int {
	return eventOverhead + len(e.bare.Kv.Key) + len(e.bare.Kv.Value) + len(e.full.GetPrevKv().GetValue())
}

func (rules) Matches(f *filter, e event) bool {
	key := e.bare.Kv.Key
	return f.group.start <= string(key) && before(key, f.group.end) && f.wantsType(e)
}

func (rules) Access(*filter) hub.Access       { return hub.Allowed }
func (rules) Redact(_ *filter, e event) event { return e }
