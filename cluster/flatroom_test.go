package cluster_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/flatapi"
)

// startSpace starts one member with other settings.
func startSpace(t *testing.T, change func(*cluster.Config)) (*clustertest.Cluster, flatapi.Space) {
	t.Helper()
	c := clustertest.Prepare(t, clustertest.Options{})
	change(c.Config(0))
	c.Restart(0)
	return c, spaceOf(t, c.Nodes[0])
}

func alarmsOf(t *testing.T, s flatapi.Space, r *pb.AlarmRequest) []*pb.AlarmMember {
	t.Helper()
	resp, err := s.Alarm(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	return resp.Alarms
}

// expectNoSpace checks that exactly the requests that add to the store are refused.
func expectNoSpace(t *testing.T, s flatapi.Space) {
	t.Helper()
	ctx, put, remove := t.Context(), &pb.PutRequest{Key: []byte("new")}, &pb.DeleteRangeRequest{Key: []byte("new")}
	_, putErr := s.Put(ctx, put)
	_, txnErr := s.Txn(ctx, &pb.TxnRequest{Failure: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}}}, nil)
	_, grantErr := s.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 60})
	for i, err := range []error{putErr, txnErr, grantErr} {
		if !errors.Is(err, rpctypes.ErrGRPCNoSpace) {
			t.Errorf("request %d: %v", i, err)
		}
	}
	_, txnErr = s.Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: remove}}}}, nil)
	_, renewErr := s.LeaseKeepAlive(ctx, 1)
	if err := errors.Join(txnErr, renewErr); err != nil || spaceGet(t, s, "new") != nil {
		t.Errorf("a delete and a renewal: %v", err)
	}
	listed, said := alarmsOf(t, s, new(pb.AlarmRequest)), s.Status().Errors
	if len(listed) != 1 || listed[0].Alarm != pb.AlarmType_NOSPACE || len(said) != 1 || !strings.HasSuffix(said[0], "alarm:NOSPACE") {
		t.Errorf("the alarms are %v, and the status says %q", listed, said)
	}
}

var tenKB = strings.Repeat("x", 10_000)

func TestQuotaCutsHistoryAndItsAlarmClearsItself(t *testing.T) {
	_, s := startSpace(t, func(c *cluster.Config) { c.QuotaBytes = 100_000 })
	for range 30 {
		spacePut(t, s, "k", tenKB, 0)
	}
	clustertest.Eventually(t, "the history fits the quota", func() bool { return isCompacted(t, s, 20) })
	for i := range 9 {
		spacePut(t, s, fmt.Sprint("k", i), tenKB, 0)
	}
	expectNoSpace(t, s)
	if _, err := s.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("k0"), RangeEnd: []byte("k5")}, nil); err != nil {
		t.Fatal(err)
	}
	spacePut(t, s, "new", "v", 0)
	if left := alarmsOf(t, s, new(pb.AlarmRequest)); len(left) > 0 {
		t.Errorf("still raised: %v", left)
	}
}

func TestHistoryThatMustBeKeptCountsAgainstTheQuota(t *testing.T) {
	_, s := startSpace(t, func(c *cluster.Config) { c.QuotaBytes, c.Retention.All = 100_000, true })
	for range 10 {
		spacePut(t, s, "k", tenKB, 0)
	}
	expectNoSpace(t, s)
	if _, err := s.Compact(t.Context(), &pb.CompactionRequest{Revision: s.Header().Revision}); err != nil {
		t.Fatal(err)
	}
	spacePut(t, s, "k", "v", 0)
}

func TestActivatedAlarmLastsUntilItIsDeactivated(t *testing.T) {
	c, s := startSpace(t, func(*cluster.Config) {})
	alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 7, Alarm: pb.AlarmType_NOSPACE}
	alarmsOf(t, s, alarm)
	c.Stop(0)
	c.Restart(0)
	s = spaceOf(t, c.Nodes[0])
	expectNoSpace(t, s)
	alarm.Action = pb.AlarmRequest_DEACTIVATE
	if first, second := alarmsOf(t, s, alarm), alarmsOf(t, s, alarm); len(first) != 1 || first[0].MemberID != 7 || len(second) > 0 {
		t.Errorf("deactivated %v, and then %v", first, second)
	}
	spacePut(t, s, "k", "v", 0)
}

func TestRetentionKeepsItsRevisionsHoweverOld(t *testing.T) {
	_, s := startSpace(t, func(c *cluster.Config) { c.Retention = cluster.Retention{Age: time.Millisecond, Revisions: 5} })
	for range 19 {
		spacePut(t, s, "k", "v", 0)
	}
	clustertest.Eventually(t, "old revisions are compacted", func() bool { return isCompacted(t, s, 14) })
	if isCompacted(t, s, 15) {
		t.Error("a revision is compacted that the retention keeps")
	}
}

func TestRetentionKeepsYoungRevisions(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for revisions to age")
	}
	const age = 2 * time.Second
	_, s := startSpace(t, func(c *cluster.Config) { c.Retention.Age = age })
	spacePut(t, s, "k", "v", 0)
	began := time.Now()
	revision := spacePut(t, s, "k", "v", 0)
	clustertest.Eventually(t, "the replaced revision is compacted", func() bool { return isCompacted(t, s, revision-1) })
	if kept := time.Since(began); kept < age-time.Second/10 || isCompacted(t, s, revision) {
		t.Errorf("it was kept for %v, or the present one is gone", kept)
	}
}
