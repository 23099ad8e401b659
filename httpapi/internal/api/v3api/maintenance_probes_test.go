package v3api_test

import (
	"net/http"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestV3ReportsOfANewCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		ctx, o := t.Context(), operate(t, c.Nodes[0], httpapi.Config{})

		// JSON would leave out a 0.
		if s := o.status(t); s.DbSizeInUse == 0 || s.DbSizeInUse > s.DbSize {
			t.Errorf("Status of an empty store: %v", s)
		}
		if answered(o.Hash(ctx, &pb.HashRequest{}))(t).Hash == 0 || answered(o.HashKV(ctx, &pb.HashKVRequest{}))(t).Hash == 0 {
			t.Error("an empty store has no hash")
		}

		c.JoinLearner(0)
		learner := operate(t, c.Nodes[1], httpapi.Config{})
		learner.expectGet(t, "/readyz/non_learner", http.StatusServiceUnavailable, "[-]non_learner failed: not supported for learner")
		o.expectGet(t, "/readyz/non_learner", http.StatusOK, "ok")

		o.expectGet(t, "/readyz/data_corruption", http.StatusOK, "ok")
		answered(o.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: o.id, Alarm: pb.AlarmType_CORRUPT}))(t)
		o.expectGet(t, "/readyz/data_corruption", http.StatusServiceUnavailable, "[-]data_corruption failed: alarm activated: CORRUPT")
		o.expectGet(t, "/readyz", http.StatusServiceUnavailable, "CORRUPT")
		o.expectGet(t, "/readyz?exclude=data_corruption", http.StatusOK, "ok")
	})
}

// The table of members shows a promotion before the groups have applied it.
func TestNonLearnerWaitsForTheVote(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		c.JoinLearner(0)
		learner := operate(t, c.Nodes[1], httpapi.Config{})
		c.Host(0).SlowDisk(300 * time.Millisecond)
		promoted := make(chan error, 1)
		go func() { promoted <- c.Nodes[1].PromoteMember(t.Context(), learner.id) }()
		clustertest.Eventually(t, "the table has no learner", func() bool {
			members := c.Nodes[1].Members()
			return !members[0].IsLearner && !members[1].IsLearner
		})
		learner.expectGet(t, "/readyz/non_learner", http.StatusServiceUnavailable, "learner")
		if err := <-promoted; err != nil {
			t.Fatal(err)
		}
		learner.expectGet(t, "/readyz/non_learner", http.StatusOK, "ok")
	})
}
