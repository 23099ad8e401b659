package flat

import (
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/store/envelope"
)

func TestLongAdvanceFollowsItsEntry(t *testing.T) {
	r := newSmall(t)
	advance := func(after uint64, want time.Duration) {
		t.Helper()
		before, _ := r.Clock()
		must(r.propose(Command{Envelope: envelope.Envelope{Clock: before, Step: int64(time.Hour), After: after}}))
		if now, _ := r.Clock(); time.Duration(now-before) != want {
			t.Errorf("entry %d with After %d adds %v, want %v", len(r.log), after, time.Duration(now-before), want)
		}
	}
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 60})
	r.do(KeepAlive{1})
	advance(1, 0)
	advance(0, envelope.Tick)
	r.restart()
	advance(4, envelope.MaxStep)
	r.restoreFrom(r)
	advance(5, envelope.MaxStep)
}

func TestRenewalsDoNotPileUp(t *testing.T) {
	r := newSmall(t)
	r.do(&pb.LeaseGrantRequest{ID: 1, TTL: 60})
	r.do(&pb.LeaseGrantRequest{ID: 2, TTL: 60})
	for range 3000 {
		r.do(KeepAlive{1})
	}
	if n := len(r.leases.unflushed); n > 2*journalSlack {
		t.Errorf("two leases hold %d bytes for the next flush", n)
	}
	if r.restart(); r.Stats().Leases != 2 {
		t.Errorf("%d leases are left", r.Stats().Leases)
	}
}
