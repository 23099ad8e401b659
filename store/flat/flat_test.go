package flat

import (
	"bytes"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/envelope"
)

var everything = &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}

func TestDuplicatesAreAppliedOnce(t *testing.T) {
	r := newSmall(t)
	send := func(seq uint64, op any) error {
		return must(r.propose(Command{Envelope: envelope.Envelope{ID: envelope.ID{Origin: 7, Boot: 1, Seq: seq}}, Op: op})).Err
	}
	put, leased := &pb.PutRequest{Key: []byte("a")}, &pb.PutRequest{Key: []byte("b"), Lease: 5}
	r.ok(send(1, put))
	same(t, leased, nil, send(2, leased), nil, rpctypes.ErrGRPCLeaseNotFound)
	r.do(&pb.LeaseGrantRequest{ID: 5, TTL: 5})
	r.restart()
	same(t, put, nil, send(1, put), nil, ErrOutcomeUnknown)
	same(t, leased, nil, send(2, leased), nil, ErrOutcomeUnknown)
	if r.Revision() != 2 {
		t.Errorf("the revision is %d", r.Revision())
	}
}

func TestResponseIsBuiltAfterTheCommand(t *testing.T) {
	r, other := newSmall(t), newSmall(t)
	long := strings.Repeat("1", 5000)
	put := &pb.PutRequest{Key: []byte("a"), Value: []byte(long), PrevKv: true}
	compact := func() {
		r.put("a", "later", 0)
		r.do(&pb.CompactionRequest{Revision: r.Revision()})
		must(r.Reclaim(store.ReclaimOptions{}))
	}
	restore := func() {
		other.log = r.log
		other.catchUp()
		r.restoreFrom(other)
	}
	for name, c := range map[string]struct {
		before, after func()
		want          error
	}{
		"compaction":              {func() {}, compact, nil},
		"snapshot":                {restore, func() {}, nil},
		"snapshot and compaction": {restore, compact, ErrOutcomeUnknown},
	} {
		r.put("a", long+name, 0)
		r.ok(r.Flush())
		resp, err := r.Put(put, func(cmd Command) (Result, error) {
			c.before()
			defer c.after()
			return r.propose(cmd)
		})
		if !errors.Is(err, c.want) || err == nil && string(resp.PrevKv.GetValue()) != long+name {
			t.Errorf("%s: %.100v, %v", name, resp, err)
		}
	}
}

func TestMemoryIsReserved(t *testing.T) {
	r := newSmall(t)
	r.fill(300, 1000, 0)
	errFull, reserved := errors.New("full"), 0
	reserve := func(n, _ int) error {
		if reserved += n; reserved > 100_000 {
			return errFull
		}
		return nil
	}
	for _, c := range []struct {
		request *pb.RangeRequest
		want    error
	}{
		{&pb.RangeRequest{}, errFull},
		{&pb.RangeRequest{SortTarget: pb.RangeRequest_VALUE, KeysOnly: true}, errFull},
		{&pb.RangeRequest{Limit: 50}, nil},
		{&pb.RangeRequest{KeysOnly: true}, nil},
		{&pb.RangeRequest{SortTarget: pb.RangeRequest_VALUE, Limit: 20}, nil},
	} {
		c.request.Key, c.request.RangeEnd, reserved = filled, filledEnd, 0
		if resp, err := r.Range(t.Context(), c.request, reserve); !errors.Is(err, c.want) || reserved < proto.Size(resp) || reserved > 120_000 {
			t.Errorf("%v: %d bytes reserved for %d: %v", c.request, reserved, proto.Size(resp), err)
		}
	}
	_, err := r.DeleteRange(&pb.DeleteRangeRequest{Key: filled, RangeEnd: filledEnd, PrevKv: true}, r.propose, reserve)
	if !errors.Is(err, errFull) || !errors.Is(err, ErrOutcomeUnknown) || !r.Empty() {
		t.Errorf("a deletion whose response is too large: %v", err)
	}
}

func TestPagesAndStreams(t *testing.T) {
	r := newSmall(t)
	const keys = 300
	r.fill(keys, 4000, 0)
	revision := r.Revision()
	for from, left := filled, int64(keys); left > 0; left -= 70 {
		page := must(r.Range(t.Context(), &pb.RangeRequest{Key: from, RangeEnd: filledEnd, Limit: 70, Revision: revision}, nil))
		if page.Count != left || page.More != (left > 70) || !bytes.Equal(page.Kvs[0].Key, numbered(keys-int(left))) {
			t.Fatalf("with %d keys left, a page begins at %s and counts %d", left, page.Kvs[0].Key, page.Count)
		}
		from = []byte(string(page.Kvs[len(page.Kvs)-1].Key) + "\x00")
		r.put("/k/new"+string(from), "", 0)
	}
	const perChunk = chunkBytes/(4000+len("/k/00000000")+kvOverhead) + 1
	for _, limit := range []int{0, 1, perChunk, perChunk + 1, 2 * perChunk, 1000} {
		request := &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, Limit: int64(limit)}
		want, got := must(r.Range(t.Context(), request, nil)), new(pb.RangeResponse)
		err := r.RangeStream(t.Context(), request, func(chunk *pb.RangeResponse) error {
			if got.Header != nil || proto.Size(chunk) > chunkBytes+5000 {
				t.Errorf("limit %d: a chunk of %d bytes after %v", limit, proto.Size(chunk), got.Header)
			}
			proto.Merge(got, chunk)
			r.put(string(numbered(keys-1)), "changed", 0)
			return nil
		})
		same(t, request, got, err, want, nil)
	}
	same(t, "sorted", nil, r.RangeStream(t.Context(), &pb.RangeRequest{Key: filled, SortOrder: pb.RangeRequest_DESCEND}, nil), nil, errStreamSorted)
	same(t, "sorted without an order", nil, r.RangeStream(t.Context(), &pb.RangeRequest{Key: filled, SortTarget: pb.RangeRequest_MOD}, nil), nil, errStreamSorted)
	same(t, "filtered", nil, r.RangeStream(t.Context(), &pb.RangeRequest{Key: filled, MinModRevision: 1}, nil), nil, errStreamFiltered)
}

func TestLongestKeyAndValue(t *testing.T) {
	if testing.Short() {
		t.Skip("it writes more than Badger takes in one value")
	}
	r, other := newSmall(t), newSmall(t)
	key, value := strings.Repeat("k", MaxKeyBytes), strings.Repeat("0123456", 17<<20/7)
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 5})
	r.put(key, value, 1)
	other.restoreFrom(r)
	other.restart()
	longer := []byte(key + strings.Repeat("k", 1<<20))
	for _, c := range []struct {
		key, end []byte
		count    int64
	}{{[]byte(key), nil, 1}, {longer, nil, 0}, {longer, []byte{0}, 0}, {[]byte("a"), longer, 1}} {
		resp := must(other.Range(t.Context(), &pb.RangeRequest{Key: c.key, RangeEnd: c.end}, nil))
		if resp.Count != c.count || c.count == 1 && string(resp.Kvs[0].Value) != value {
			t.Errorf("bounds of %d and %d bytes find %d keys", len(c.key), len(c.end), resp.Count)
		}
	}
}

func TestRevisionAt(t *testing.T) {
	r := newSmall(t)
	start := r.now
	for range 10 { // revision n is made n minutes after the start
		r.now = start.Add(time.Duration(r.Revision()+1) * time.Minute)
		r.put("a", "", 0)
	}
	r.do(&pb.CompactionRequest{Revision: 4})
	r.restart()
	for minutes, want := range map[float64]int64{0: 3, 4: 4, 7.9: 7, 8: 8, 60: 11} {
		if got := must(r.RevisionAt(start.Add(time.Duration(minutes * float64(time.Minute))))); got != want {
			t.Errorf("after %v minutes: revision %d, want %d", minutes, got, want)
		}
	}
}

func TestAlarms(t *testing.T) {
	r := newSmall(t)
	for _, member := range []uint64{math.MaxUint64, 1, 1, 2} {
		r.do(&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: member, Alarm: pb.AlarmType_NOSPACE})
	}
	r.do(&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 3})
	r.do(&pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: 1, Alarm: pb.AlarmType_CORRUPT})
	r.do(&pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: 2, Alarm: pb.AlarmType_NOSPACE})
	r.restart()
	want := []*pb.AlarmMember{{MemberID: 1, Alarm: pb.AlarmType_NOSPACE}, {MemberID: math.MaxUint64, Alarm: pb.AlarmType_NOSPACE}}
	same(t, "alarms", &pb.AlarmResponse{Alarms: r.Alarms()}, nil, &pb.AlarmResponse{Alarms: want}, nil)
	for member := range uint64(maxAlarms) {
		must(r.propose(Command{Op: &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: member, Alarm: pb.AlarmType_CORRUPT}}))
	}
	same(t, "one more alarm", nil, r.last.Err, nil, errTooManyAlarms)
}

func TestLongestLease(t *testing.T) {
	r := newSmall(t)
	same(t, "grant", nil, must(r.propose(Command{Op: &pb.LeaseGrantRequest{ID: 1, TTL: maxTTL + 1}})).Err, nil, rpctypes.ErrGRPCLeaseTTLTooLarge)
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: maxTTL})
	r.advance(time.Hour)                                                                       // counts as a tick
	must(r.propose(Command{Envelope: envelope.Envelope{Step: int64(100 * time.Millisecond)}})) // from an old reading
	if clock, _ := r.Clock(); clock != int64(envelope.Tick) || must(r.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: 1}, 0)).TTL != maxTTL-1 {
		t.Errorf("at %d: %v", clock, must(r.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: 1}, 0)))
	}
}
