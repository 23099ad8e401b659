package v3group_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// startSpace starts one member with other settings.
func startSpace(t *testing.T, change func(*cluster.Config)) (*clustertest.Cluster, v3kv.Space) {
	t.Helper()
	c := clustertest.Prepare(t, clustertest.Options{})
	change(c.Config(0))
	c.Restart(0)
	return c, nodetest.Space(t, c.Nodes[0])
}

func alarmsOf(t *testing.T, s v3kv.Space, r *pb.AlarmRequest) []*pb.AlarmMember {
	t.Helper()
	resp, err := s.Alarm(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	return resp.Alarms
}

// expectNoSpace checks that exactly the requests that add to the store are rejected.
func expectNoSpace(t *testing.T, s v3kv.Space) {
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
	if err := errors.Join(txnErr, renewErr); err != nil || nodetest.V3Get(t, s, "new") != nil {
		t.Errorf("a delete and a renewal: %v", err)
	}
	listed, said := alarmsOf(t, s, new(pb.AlarmRequest)), s.Status().Errors
	if len(listed) != 1 || listed[0].Alarm != pb.AlarmType_NOSPACE || len(said) != 1 || !strings.HasSuffix(said[0], "alarm:NOSPACE") {
		t.Errorf("the alarms are %v, and the status says %q", listed, said)
	}
}

var tenKB = strings.Repeat("x", 10_000)

func TestQuotaCutsHistoryAndItsAlarmClearsItself(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		_, s := startSpace(t, func(c *cluster.Config) { c.QuotaBytes = 100_000 })
		for range 30 {
			nodetest.V3Put(t, s, "k", tenKB, 0)
		}
		poll.Until(t, "the history fits the quota", func() bool { return nodetest.IsCompacted(t, s, 20) })
		for i := range 9 {
			nodetest.V3Put(t, s, fmt.Sprint("k", i), tenKB, 0)
		}
		expectNoSpace(t, s)
		if _, err := s.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("k0"), RangeEnd: []byte("k5")}, nil); err != nil {
			t.Fatal(err)
		}
		nodetest.V3Put(t, s, "new", "v", 0)
		if left := alarmsOf(t, s, new(pb.AlarmRequest)); len(left) > 0 {
			t.Errorf("still raised: %v", left)
		}
	})
}

func TestHistoryThatMustBeKeptCountsAgainstTheQuota(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		_, s := startSpace(t, func(c *cluster.Config) { c.QuotaBytes, c.Retention.All = 100_000, true })
		for range 10 {
			nodetest.V3Put(t, s, "k", tenKB, 0)
		}
		expectNoSpace(t, s)
		if _, err := s.Compact(t.Context(), &pb.CompactionRequest{Revision: s.Header().Revision}); err != nil {
			t.Fatal(err)
		}
		nodetest.V3Put(t, s, "k", "v", 0)
	})
}

func TestActivatedAlarmLastsUntilItIsDeactivated(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, s := startSpace(t, func(*cluster.Config) {})
		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 7, Alarm: pb.AlarmType_NOSPACE}
		alarmsOf(t, s, alarm)
		c.Stop(0)
		c.Restart(0)
		s = nodetest.Space(t, c.Nodes[0])
		expectNoSpace(t, s)
		alarm.Action = pb.AlarmRequest_DEACTIVATE
		if first, second := alarmsOf(t, s, alarm), alarmsOf(t, s, alarm); len(first) != 1 || first[0].MemberID != 7 || len(second) > 0 {
			t.Errorf("deactivated %v, and then %v", first, second)
		}
		nodetest.V3Put(t, s, "k", "v", 0)
	})
}

func TestRetentionKeepsItsRevisionsHoweverOld(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		_, s := startSpace(t, func(c *cluster.Config) { c.Retention = cluster.Retention{Age: time.Millisecond, Revisions: 5} })
		for range 19 {
			nodetest.V3Put(t, s, "k", "v", 0)
		}
		poll.Until(t, "old revisions are compacted", func() bool { return nodetest.IsCompacted(t, s, 14) })
		if nodetest.IsCompacted(t, s, 15) {
			t.Error("a revision is compacted that the retention keeps")
		}
	})
}

// startThree starts three members with other settings, and returns their logs.
func startThree(t *testing.T, change func(i int, c *cluster.Config)) (c *clustertest.Cluster, logs []*simtest.Log) {
	t.Helper()
	c = clustertest.Prepare(t, clustertest.Options{Members: 3, SnapshotCount: 5})
	for i := range c.Nodes {
		change(i, c.Config(i))
		logs = append(logs, nodetest.KeepLog(c, i))
	}
	c.Restart(0, 1, 2)
	nodetest.AwaitVersion(t, c, formats.Cluster)
	return c, logs
}

// v3Follower returns a member that does not lead the v3 group.
func v3Follower(t *testing.T, c *clustertest.Cluster) int {
	t.Helper()
	return slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return nodetest.Space(t, n).Leader() != n.Status().ID })
}

func TestRetentionKeepsYoungRevisionsThoughAFollowerSays1970(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const age = 2 * time.Second
		var behind [3]atomic.Int64
		c, _ := startThree(t, func(i int, c *cluster.Config) {
			c.Retention.Age = age
			c.WallClock = func() time.Time { return time.Now().Add(-time.Duration(behind[i].Load())) }
		})
		follower := v3Follower(t, c)
		behind[follower].Store(int64(time.Since(time.Unix(0, 0))))
		s := nodetest.Space(t, c.Nodes[follower])
		nodetest.V3Put(t, s, "k", "v", 0)
		began := time.Now()
		revision := nodetest.V3Put(t, s, "k", "v", 0)
		poll.Until(t, "the replaced revision is compacted", func() bool { return nodetest.IsCompacted(t, s, revision-1) })
		if kept := time.Since(began); kept < age || nodetest.IsCompacted(t, s, revision) {
			t.Errorf("it was kept for %v, or the present one is gone", kept)
		}
	})
}

// A member that was away gets a snapshot, and the others restart.
func TestQuietWatchOutlivesOwnCompaction(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, _ := startThree(t, func(_ int, c *cluster.Config) { c.Retention.Age = time.Millisecond })
		c.Stop(2)
		s := nodetest.Space(t, c.Nodes[0])
		start := nodetest.V3Put(t, s, "leader", "v", 0)
		var last int64
		for range 30 {
			last = nodetest.V3Put(t, s, "k", "v", 0)
		}
		poll.Until(t, "the history is compacted", func() bool { return nodetest.IsCompacted(t, s, last-1) })
		c.Stop(0)
		c.Restart(0, 2)
		watch := func(member int, key string) (v3kv.Watcher, error) {
			s := nodetest.Space(t, c.Nodes[member])
			nodetest.V3Get(t, s, key) // waits until the member has caught up
			return s.Watch(&pb.WatchCreateRequest{Key: []byte(key), StartRevision: start})
		}
		for i := range c.Nodes {
			if _, err := watch(i, "k"); !errors.Is(err, rpctypes.ErrGRPCCompacted) {
				t.Errorf("member %d: a watch that has missed events: %v", i, err)
			}
			w, err := watch(i, "leader")
			if err != nil {
				t.Fatalf("member %d: %v", i, err)
			}
			if events, err := w.Next(t.Context()); err != nil || len(events) != 1 || events[0].Kv.ModRevision != start {
				t.Errorf("member %d: %v, %v", i, events, err)
			}
			w.Close()
		}
	})
}
