package flatwatch

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// event is one change in the two forms that watchers ask for. All watchers share both.
type event struct {
	bare *mvccpb.Event // without PrevKv
	full *mvccpb.Event // with PrevKv if the key existed; nil if the store has not loaded that

	// If large is set, the event stands for that whole revision, and bare has only its number.
	large *v3kv.RevisionError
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

// filter says which events a watcher wants, and in which form.
type filter struct {
	group *group // of its range
	slot  int    // its place in the group while it is live; the registry's own

	// bareAt is the watcher's start if the history was compacted there or later, or 0. As in etcd, the events of
	// that revision have no previous values, even if the tail still has them.
	bareAt uint64

	noPut, noDelete, previous bool

	// Owned by the reader.
	hasRead      bool // the present poll has read the stored history
	acceptsLarge bool // see v3kv.Watcher.AcceptLargeRevisions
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

// rules are the hub.Rules of the v3 key space.
type rules struct{}

// eventOverhead is about the memory of an event's messages, without keys and values.
const eventOverhead = 400

func (rules) Index(e event) uint64 { return e.revision() }

func (rules) Size(e event) int {
	return eventOverhead + len(e.bare.Kv.Key) + len(e.bare.Kv.Value) + len(e.full.GetPrevKv().GetValue())
}

func (rules) Matches(f *filter, e event) bool {
	return f.group.Contains(e.bare.Kv.Key) && f.wantsType(e)
}

func (rules) Access(*filter) hub.Access       { return hub.Allowed }
func (rules) Redact(_ *filter, e event) event { return e }
