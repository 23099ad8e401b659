package flatwatch

import (
	"errors"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func TestWatchResumesBelowATrimButNotBelowACompaction(t *testing.T) {
	r := newReplica(t, 1<<20)
	r.commit(put("leader", "a"), put("leader", "b"), put("busy", "1"), put("busy", "2")) // revisions 2 to 5
	trim, err := r.store.PlanTrim(5, "test", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.commit(trim, remove("leader", ""), remove("busy", ""))
	standby := &pb.WatchCreateRequest{Key: []byte("leader"), StartRevision: 3, PrevKv: true}
	busy := &pb.WatchCreateRequest{Key: []byte("busy"), StartRevision: 3}
	onlyDeletes := &pb.WatchCreateRequest{
		Key: []byte("busy"), StartRevision: 3, Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT},
	}
	for _, r := range []*replica{r, {Hub: New(r.store, 1<<20)}} { // with the events in the tail, and without
		expect(t, r.mustWatch(t, standby), "3 PUT leader=b", "6 DELETE leader=<b")
		expect(t, r.mustWatch(t, onlyDeletes), "7 DELETE busy=")
		if _, err := r.Watch(busy); !errors.Is(err, rpctypes.ErrGRPCCompacted) {
			t.Errorf("a watch that has missed a put: %v", err)
		}
	}
	r.commit(&pb.CompactionRequest{Revision: 6})
	if _, err := r.Watch(onlyDeletes); !errors.Is(err, rpctypes.ErrGRPCCompacted) {
		t.Errorf("after a client's compaction: %v", err)
	}
}
