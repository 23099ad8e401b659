package grpcserver

import (
	"bytes"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"
)

func TestEventsAreEncodedAsByTheLibrary(t *testing.T) {
	text := rapid.SliceOfN(rapid.Byte(), 0, 200)
	keyValue := func(t *rapid.T) *mvccpb.KeyValue {
		n := rapid.SliceOfN(rapid.Int64(), 4, 4).Draw(t, "numbers")
		if rapid.Bool().Draw(t, "absent") {
			return nil
		}
		return &mvccpb.KeyValue{
			Key: text.Draw(t, "key"), Value: text.Draw(t, "value"), CreateRevision: n[0], ModRevision: n[1], Version: n[2], Lease: n[3],
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.SliceOfN(rapid.Int64(), 5, 5).Draw(t, "numbers")
		r := &pb.WatchResponse{
			Header:  &pb.ResponseHeader{ClusterId: uint64(n[0]), MemberId: uint64(n[1]), Revision: n[2], RaftTerm: uint64(n[3])},
			WatchId: n[4], Fragment: rapid.Bool().Draw(t, "fragment"),
		}
		for i := range rapid.IntRange(1, 3).Draw(t, "events") {
			r.Events = append(r.Events, &mvccpb.Event{Type: mvccpb.Event_EventType(i % 2), Kv: keyValue(t), PrevKv: keyValue(t)})
		}
		want, _ := proto.Marshal(r)
		if got := appendEvents(nil, r); !bytes.Equal(got, want) || eventsSize(r) != len(want) {
			t.Fatalf("got %x of size %d, want %x", got, eventsSize(r), want)
		}
	})
}

// A field that a newer etcd adds must be added to the encoder.
func TestEventsHaveNoOtherFields(t *testing.T) {
	for m, want := range map[proto.Message]int{&pb.WatchResponse{}: 8, &pb.ResponseHeader{}: 4, &mvccpb.Event{}: 3, &mvccpb.KeyValue{}: 6} {
		if d := m.ProtoReflect().Descriptor(); d.Fields().Len() != want {
			t.Errorf("%s has %d fields, and the encoder knows %d", d.Name(), d.Fields().Len(), want)
		}
	}
}
