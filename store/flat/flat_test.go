package flat

import (
	"bytes"
	"errors"
	"io/fs"
	"math"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/internal/envelope"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/internal/mvcc"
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
	reserve := func(n int) error {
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
		if resp, err := r.Range(c.request, reserve); !errors.Is(err, c.want) || reserved < proto.Size(resp) || reserved > 120_000 {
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
		page := must(r.Range(&pb.RangeRequest{Key: from, RangeEnd: filledEnd, Limit: 70, Revision: revision}, nil))
		if page.Count != left || page.More != (left > 70) || !bytes.Equal(page.Kvs[0].Key, numbered(keys-int(left))) {
			t.Fatalf("with %d keys left, a page begins at %s and counts %d", left, page.Kvs[0].Key, page.Count)
		}
		from = []byte(string(page.Kvs[len(page.Kvs)-1].Key) + "\x00")
		r.put("/k/new"+string(from), "", 0)
	}
	const perChunk = chunkBytes/(4000+len("/k/00000000")+kvOverhead) + 1
	for _, limit := range []int{0, 1, perChunk, perChunk + 1, 2 * perChunk, 1000} {
		request := &pb.RangeRequest{Key: filled, RangeEnd: filledEnd, Limit: int64(limit)}
		want, got := must(r.Range(request, nil)), new(pb.RangeResponse)
		err := r.RangeStream(request, func(chunk *pb.RangeResponse) error {
			if got.Header != nil || proto.Size(chunk) > chunkBytes+5000 {
				t.Errorf("limit %d: a chunk of %d bytes after %v", limit, proto.Size(chunk), got.Header)
			}
			proto.Merge(got, chunk)
			r.put(string(numbered(keys-1)), "changed", 0)
			return nil
		})
		same(t, request, got, err, want, nil)
	}
	same(t, "sorted", nil, r.RangeStream(&pb.RangeRequest{Key: filled, SortOrder: pb.RangeRequest_DESCEND}, nil), nil, errStreamSorted)
	same(t, "sorted without an order", nil, r.RangeStream(&pb.RangeRequest{Key: filled, SortTarget: pb.RangeRequest_MOD}, nil), nil, errStreamSorted)
	same(t, "filtered", nil, r.RangeStream(&pb.RangeRequest{Key: filled, MinModRevision: 1}, nil), nil, errStreamFiltered)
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
		resp := must(other.Range(&pb.RangeRequest{Key: c.key, RangeEnd: c.end}, nil))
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
	if clock, _ := r.Clock(); clock != int64(envelope.Tick) || must(r.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: 1})).TTL != maxTTL-1 {
		t.Errorf("at %d: %v", clock, must(r.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: 1})))
	}
}

// The journal has several parts, and is replaced. A flush still writes only what has changed.
func TestManyLeases(t *testing.T) {
	if testing.Short() {
		t.Skip("it grants 100,000 leases")
	}
	r, other := newSmall(t), newSmall(t)
	ids := make(KeepAlive, 100_000)
	for i := range ids {
		ids[i] = int64(i + 1)
		r.do(&pb.LeaseGrantRequest{ID: ids[i], TTL: 1})
	}
	for range 3 {
		r.ok(r.Flush())
		r.do(ids)
	}
	r.powerCut(func() bool { return true })
	r.restart()
	before := r.leases.journalBytes
	r.advance(envelope.Tick)
	r.do(ids[:1])
	r.restart()
	if grown := r.leases.journalBytes - before; grown > usualLeaseBytes || len(r.engine.Checkpoint().Record) > 200 {
		t.Errorf("one keep-alive has changed the journal by %d bytes", grown)
	}
	other.restoreFrom(r)
	other.log = r.log
	for range 4 {
		other.advance(envelope.Tick)
	}
	if left := other.Stats().Leases; left != int64(len(ids)-defaultLimits.expired) || !other.Overdue() {
		t.Errorf("the first advance past the deadline leaves %d leases", left)
	}
}

// Readers see all keys of a large deletion or none, while it is applied and flushed.
func TestLargeDeletionIsAtomic(t *testing.T) {
	r := newSmall(t)
	const keys = 3000
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 5})
	for _, op := range []any{&pb.DeleteRangeRequest{Key: filled, RangeEnd: filledEnd}, &pb.LeaseRevokeRequest{ID: 1}} {
		r.fill(keys, 1, 1)
		before, done := r.Revision(), make(chan struct{})
		var readers sync.WaitGroup
		for _, revision := range []int64{0, before} {
			readers.Go(func() {
				for last := false; !last; {
					select {
					case <-done:
						last = true
					default:
					}
					resp := must(r.Range(&pb.RangeRequest{Key: filled, RangeEnd: filledEnd, Revision: revision, CountOnly: true}, nil))
					if gone := revision == 0 && resp.Header.Revision > before; gone && resp.Count != 0 || !gone && resp.Count != keys {
						t.Errorf("%d keys at revision %d of %d", resp.Count, revision, resp.Header.Revision)
					}
				}
			})
		}
		result := r.do(op)
		err := r.Flush()
		close(done)
		readers.Wait()
		r.ok(err)
		r.do(&pb.CompactionRequest{Revision: before + 1})
		events := must(r.history(EventQuery{Key: filled, RangeEnd: filledEnd, From: before + 1}))
		if result.Revision != before+1 || result.Events != nil || len(events) != keys {
			t.Errorf("%T: revision %d after %d, with %d events in the history", op, result.Revision, before, len(events))
		}
	}
}

func TestSpaceComesBackAfterCompaction(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for the background")
	}
	r := newSmall(t)
	valueLogBytes := func() (n int64) {
		_ = filepath.WalkDir(r.options.Dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".vlog" {
				return nil //nolint:nilerr // the file has just been deleted
			}
			if info, err := d.Info(); err == nil && info.Size() < 32<<20 { // the active log is sparse, and larger
				n += info.Size()
			}
			return nil
		})
		return n
	}
	r.fill(5000, 4096, 0)
	r.restart()
	full := valueLogBytes()
	deleted := r.do(&pb.DeleteRangeRequest{Key: filled, RangeEnd: filledEnd})
	if stats := r.Stats(); stats.LiveBytes != 0 || stats.HistoryBytes < 5000*4096 || full < 5000*4096 {
		t.Fatalf("before the compaction: %+v, and %d bytes of values", stats, full)
	}
	r.do(&pb.CompactionRequest{Revision: deleted.Revision})
	if stats := r.Stats(); stats.HistoryBytes != 0 {
		t.Errorf("after the compaction: %+v", stats)
	}
	for deadline := time.Now().Add(time.Minute); valueLogBytes() > full/10; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d of %d bytes are left", valueLogBytes(), full)
		}
	}
}

func TestBackupAndNewLineage(t *testing.T) {
	r := newSmall(t)
	r.do(&pb.LeaseGrantRequest{ID: -1, TTL: 60})
	r.fill(walkPage+1, 600, -1)
	r.put("z", "short", 0)
	for range 8 {
		r.advance(envelope.Tick)
	}
	want := must(r.Range(everything, nil))
	x := must(r.Export())
	r.do(&pb.LeaseRevokeRequest{ID: -1})
	r.do(&pb.CompactionRequest{Revision: r.Revision()})
	must(r.Reclaim(store.ReclaimOptions{}))
	var file bytes.Buffer
	w := must(backup.NewWriter(&file, backup.Info{Groups: 1, Revision: x.Revision(), HasFlat: true}))
	r.ok(errors.Join(x.WriteTo(w, nil), w.Finish()))
	x.Close()

	o := small
	o.Dir, o.FirstIndex = t.TempDir(), 5000
	loader, in := must(NewLoader(o)), must(backup.NewReader(&file))
	r.ok(errors.Join(in.ReadFlat(loader.AddLease, loader.AddKey), loader.Finish("backup")))
	loaded := newReplica(t, o, defaultLimits)
	for _, revision := range []int64{5000, 5001 + lineageGap} {
		loaded.restart()
		want.Header.Revision = revision
		same(t, "all keys", must(loaded.Range(everything, nil)), nil, want, nil)
		_, err := loaded.Range(&pb.RangeRequest{Key: filled, Revision: revision - 1}, nil)
		same(t, "the past", nil, err, nil, rpctypes.ErrGRPCCompacted)
		if ttl := must(loaded.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: -1, Keys: true})); ttl.TTL != 57 || len(ttl.Keys) != walkPage+1 {
			t.Errorf("the lease has %d s left, and %d keys", ttl.TTL, len(ttl.Keys))
		}
		loaded.put("z", "new", 0)
		if events := must(loaded.history(EventQuery{Key: []byte{0}, RangeEnd: []byte{0}, From: revision, PrevKV: true})); len(events) != 1 {
			t.Errorf("the history has %v", events)
		}
		want = must(loaded.Range(everything, nil))
		loaded.ok(errors.Join(loaded.StartLineage("recovered"), loaded.StartLineage("recovered")))
		loaded.log = nil
	}
}

func TestVerifyFindsFaults(t *testing.T) {
	for want, fault := range map[string]mvcc.Mutation{
		"the value of the v3 key":   tombstone(valueKey("a", 0), 3),
		"does not have its key":     tombstone(leaseKey(1, "a"), 3),
		"index of leases":           version(leaseKey(2, "a"), 3, "\x01"),
		"the checkpoint says":       tombstone(recordKey([]byte("a")), 3),
		"the record of the v3 key":  version(recordKey([]byte("a")), 3, "\xff"),
		"the history names the":     tombstone(recordKey([]byte("b")), 3),
		"the 1 leases on disk are ": {},
	} {
		r := newSmall(t)
		r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 5})
		r.put("a", strings.Repeat("v", 1000), 1)
		r.put("b", "", 0)
		r.ok(r.Flush())
		h := r.engine.Head()
		h.RaftIndex++
		r.base.WriteLock.Lock()
		if fault.Key == "" {
			h.leases.sum++
			r.engine.Publish(nil, h)
		} else {
			r.engine.Publish([]mvcc.Mutation{fault}, h)
		}
		r.base.WriteLock.Unlock()
		r.ok(r.Close())
		if _, err := Verify(r.options); !errors.Is(err, store.ErrDamaged) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSnapshotOfTheTreeIsRefused(t *testing.T) {
	tree := must(store.Open(store.Options{Dir: t.TempDir(), Groups: 1, MemoryBytes: small.MemoryBytes}))
	defer tree.Close()
	var b bytes.Buffer
	snap, r := must(tree.Snapshot()), newSmall(t)
	defer snap.Close()
	r.ok(snap.WriteTo(&b, nil))
	same(t, "restore", nil, r.Restore(&b, nil), nil, store.ErrBadSnapshot)
}
