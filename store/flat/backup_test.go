package flat

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/mvcc"
)

func TestBackupAndNewLineage(t *testing.T) {
	r := newSmall(t)
	r.do(&pb.LeaseGrantRequest{ID: -1, TTL: 60})
	r.fill(walkPage+1, 600, -1)
	r.put("z", "short", 0)
	for range 8 {
		r.advance(envelope.Tick)
	}
	want := must(r.Range(t.Context(), everything, nil))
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
		same(t, "all keys", must(loaded.Range(t.Context(), everything, nil)), nil, want, nil)
		_, err := loaded.Range(t.Context(), &pb.RangeRequest{Key: filled, Revision: revision - 1}, nil)
		same(t, "the past", nil, err, nil, rpctypes.ErrGRPCCompacted)
		if ttl := must(loaded.TimeToLive(&pb.LeaseTimeToLiveRequest{ID: -1, Keys: true}, 0)); ttl.TTL != 57 || len(ttl.Keys) != walkPage+1 {
			t.Errorf("the lease has %d s left, and %d keys", ttl.TTL, len(ttl.Keys))
		}
		loaded.put("z", "new", 0)
		if events := must(loaded.history(EventQuery{Key: []byte{0}, RangeEnd: []byte{0}, From: revision, PrevKV: true})); len(events) != 1 {
			t.Errorf("the history has %v", events)
		}
		want = must(loaded.Range(t.Context(), everything, nil))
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
		r.applyMu.Lock()
		if fault.Key == "" {
			h.leases.sum++
			r.engine.Publish(nil, h)
		} else {
			r.engine.Publish([]mvcc.Mutation{fault}, h)
		}
		r.applyMu.Unlock()
		r.ok(r.Close())
		if _, err := Verify(r.options); !errors.Is(err, store.ErrDamaged) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSnapshotOfTheTreeIsRejected(t *testing.T) {
	tree := must(store.Open(store.Options{Dir: t.TempDir(), Groups: 1, MemoryBytes: small.MemoryBytes}))
	defer tree.Close()
	var b bytes.Buffer
	snap, r := must(tree.Snapshot()), newSmall(t)
	defer snap.Close()
	r.ok(snap.WriteTo(&b, nil))
	same(t, "restore", nil, r.Restore(&b, nil), nil, store.ErrBadSnapshot)
}
