package flatwatch

import (
	"errors"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store/v3kv"
)

// drainInParts is drain for a watcher that accepts large revisions. It checks their measured sizes.
func drainInParts(t *testing.T, w v3kv.Watcher) (events []*mvccpb.Event, revisions []*v3kv.RevisionError) {
	t.Helper()
	for {
		more, err := drain(w)
		if events = append(events, more...); err == nil {
			return events, revisions
		}
		large, ok := errors.AsType[*v3kv.RevisionError](err)
		if !ok || w.Position() < large.Number {
			t.Fatalf("at %d: %v", w.Position(), err)
		}
		revisions = append(revisions, large)
		reader, err := large.Open(large.Filter)
		if err != nil {
			t.Fatal(err)
		}
		var measured, sizes []int
		err = reader.Measure(func(size int) { measured = append(measured, size) })
		err = errors.Join(err, (&v3kv.Response{From: reader, Events: len(measured) + 1}).EachPart(func(part []*mvccpb.Event) error {
			for _, e := range part {
				events, sizes = append(events, e), append(sizes, proto.Size(e))
			}
			return nil
		}))
		if reader.Close(); err != nil || !slices.Equal(measured, sizes) {
			t.Fatalf("revision %d: %d sizes differ from the %d measured: %v", large.Number, len(sizes), len(measured), err)
		}
	}
}

// A watcher gets the same events in parts as it gets whole.
func TestLargeRevisions(t *testing.T) {
	r := newReplica(t, 64<<20)
	r.mustWatch(t, prefix("/")) // fills the tail, without previous values
	var last *v3kv.RevisionError
	compare := func(request *pb.WatchCreateRequest, wantLarge int) {
		t.Helper()
		request.Key, request.RangeEnd, request.StartRevision = []byte("/a/"), []byte("/a0"), 1
		w := r.mustWatch(t, request)
		w.AcceptLargeRevisions()
		got, large := drainInParts(t, w)
		want, err := drain(r.mustWatch(t, request))
		if err != nil || len(large) != wantLarge || !slices.EqualFunc(got, want, func(a, b *mvccpb.Event) bool { return proto.Equal(a, b) }) {
			t.Fatalf("%v: %d events and %d large revisions, want %d and %d: %v", request, len(got), len(large), len(want), wantLarge, err)
		}
		last = large[len(large)-1]
	}
	keys := append(numbered("/a/", 8), "/b")
	for _, key := range keys {
		r.commit(put(key, strings.Repeat("v", 200_000)))
	}
	mixed := putAll("", append(keys[4:], "/a/new")...)
	mixed.Success = append(mixed.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: remove(keys[0], keys[4])}})
	r.commit(put("/a/before", "v"), mixed, put("/a/after", "v"))
	compare(&pb.WatchCreateRequest{PrevKv: true}, 1)

	r.commit(putAll("v", numbered("/a/many/", 6000)...), remove("/", "0"), put("/a/last", "v"))
	compare(&pb.WatchCreateRequest{}, 2)
	compare(&pb.WatchCreateRequest{PrevKv: true, Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}}, 3)
	compare(&pb.WatchCreateRequest{PrevKv: true, Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NODELETE}}, 3)

	r.commit(&pb.CompactionRequest{Revision: last.Number + 1})
	_, err := last.Open(last.Filter)
	if compacted, ok := errors.AsType[*v3kv.CompactedError](err); !ok || compacted.Revision != last.Number+1 {
		t.Errorf("opening a compacted revision: %v", err)
	}
}
