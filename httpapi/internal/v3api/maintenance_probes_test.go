package v3api_test

import (
	"net/http"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/simtest"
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
