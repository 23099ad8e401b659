package v3api_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// operator has the gRPC clients with which an operator looks after one member.
type operator struct {
	pb.ClusterClient
	pb.MaintenanceClient
	kv    pb.KVClient
	watch pb.WatchClient
	url   string
	id    uint64
}

func operate(t *testing.T, n *cluster.Node, c httpapi.Config) operator {
	t.Helper()
	address := apitest.Serve(t, n, c)
	conn := apitest.DialGRPC(t, address)
	return operator{pb.NewClusterClient(conn), pb.NewMaintenanceClient(conn), pb.NewKVClient(conn), pb.NewWatchClient(conn), "http://" + address, n.Status().ID}
}

func (o operator) status(t *testing.T) *pb.StatusResponse {
	t.Helper()
	return answered(o.Status(t.Context(), &pb.StatusRequest{}))(t)
}

// expectGet checks the status and a part of the body of a GET.
func (o operator) expectGet(t *testing.T, path string, want int, part string) {
	t.Helper()
	if got, body := apitest.SendJSON(t, http.MethodGet, o.url+path, ""); got != want || !strings.Contains(body, part) {
		t.Errorf("GET %s: got %d %s, want %d with %s", path, got, body, want, part)
	}
}

// answered returns a function that gives the response of a call, or ends the test.
func answered[R any](resp R, err error) func(*testing.T) R {
	return func(t *testing.T) R {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return resp
	}
}

// rejectedWith returns a function that checks the code and the text of a call's error.
func rejectedWith(_ any, err error) func(*testing.T, error) {
	return func(t *testing.T, want error) {
		t.Helper()
		if fmt.Sprint(err) != want.Error() {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestV3MemberChanges(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxLearners = new(1)
		c.Restart(0)
		o, ctx := operate(t, c.Nodes[0], httpapi.Config{}), t.Context()
		poll.Until(t, "the cluster has learners", func() bool { return c.Nodes[0].Status().Upgrade.Cluster > 1 })
		urls := func(port int) []string { return []string{fmt.Sprint("http://127.0.0.1:", port)} }

		added := answered(o.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: urls(1), IsLearner: true}))(t)
		learner := added.Member.ID
		if h := added.Header; !added.Member.IsLearner || len(added.Members) != 2 || h.MemberId != o.id || h.ClusterId != c.Nodes[0].ClusterID() || h.Revision != 0 {
			t.Errorf("MemberAdd: %v", added)
		}
		o.expectGet(t, "/v2/members", http.StatusOK, fmt.Sprintf(`{"id":"%x","name":"","peerURLs":["http://127.0.0.1:1"],"clientURLs":[],"isLearner":true}`, learner))
		o.expectGet(t, "/v2/members", http.StatusOK, `"clientURLs":["http://127.0.0.1:1000"]}`)
		voter := answered(o.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: urls(2)}))(t).Member.ID

		rejectedWith(o.MemberAdd(ctx, &pb.MemberAddRequest{}))(t, rpctypes.ErrGRPCMemberBadURLs)
		rejectedWith(o.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: urls(1)}))(t, rpctypes.ErrGRPCPeerURLExist)
		rejectedWith(o.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: urls(3)}))(t, rpctypes.ErrGRPCMemberNotEnoughStarted)
		rejectedWith(o.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: urls(3), IsLearner: true}))(t, rpctypes.ErrGRPCTooManyLearners)
		rejectedWith(o.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: learner}))(t, rpctypes.ErrGRPCLearnerNotReady)
		rejectedWith(o.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: voter}))(t, rpctypes.ErrGRPCMemberNotLearner)
		rejectedWith(o.MemberPromote(ctx, &pb.MemberPromoteRequest{}))(t, rpctypes.ErrGRPCMemberNotFound)
		rejectedWith(o.MemberUpdate(ctx, &pb.MemberUpdateRequest{ID: voter, PeerURLs: []string{"x"}}))(t, rpctypes.ErrGRPCMemberBadURLs)
		rejectedWith(o.MemberUpdate(ctx, &pb.MemberUpdateRequest{ID: voter, PeerURLs: urls(1)}))(t, rpctypes.ErrGRPCPeerURLExist)
		rejectedWith(o.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: o.id}))(t, rpctypes.ErrGRPCUnhealthy)
		for _, target := range []uint64{0, learner, voter} {
			rejectedWith(o.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: target}))(t, rpctypes.ErrGRPCBadLeaderTransferee)
		}

		answered(o.MemberUpdate(ctx, &pb.MemberUpdateRequest{ID: learner, PeerURLs: urls(4)}))(t)
		answered(o.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: voter}))(t)
		rejectedWith(o.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: voter}))(t, rpctypes.ErrGRPCMemberNotFound)
		list := answered(o.MemberList(ctx, &pb.MemberListRequest{Linearizable: true}))(t).Members
		if len(list) != 2 || !slices.ContainsFunc(list, func(m *pb.Member) bool { return m.IsLearner && slices.Equal(m.PeerURLs, urls(4)) }) {
			t.Errorf("MemberList: %v", list)
		}
	})
}

// A cluster below the version that has the v3 key space answers what earlier releases did.
func TestV3StatusWithoutV3Space(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxClusterVersion, c.Config(0).Version = 1, ""
		c.Restart(0)
		o, ctx := operate(t, c.Nodes[0], httpapi.Config{}), t.Context()
		o.expectGet(t, "/version", http.StatusOK, `{"etcdserver":"2.3.8","etcdcluster":"2.3.0"}`)
		if s := o.status(t); s.Version != "3.7.4" || s.Leader != o.id || s.Header.MemberId != o.id || s.RaftTerm == 0 || len(s.Errors) > 0 {
			t.Errorf("Status: %v", s)
		}
		if list := answered(o.MemberList(ctx, &pb.MemberListRequest{}))(t); len(list.Members) != 1 || list.Header.MemberId != o.id {
			t.Errorf("MemberList: %v", list)
		}
		_, err := o.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{"http://127.0.0.1:1"}, IsLearner: true})
		if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), "cluster version 2") {
			t.Errorf("adding a learner: %v", err)
		}
	})
}

func TestV3Maintenance(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).Version = ""
		c.Restart(0)
		c.Host(0).SlowDisk(time.Millisecond) // or no request would take any time
		var slow atomic.Int64
		log := zerolog.New(simtest.LogWriter(t)).Hook(zerolog.HookFunc(func(_ *zerolog.Event, _ zerolog.Level, text string) {
			if text == "a v3 request was slow" {
				slow.Add(1)
			}
		}))
		o, ctx := operate(t, c.Nodes[0], httpapi.Config{SlowCall: time.Nanosecond, Logger: log}), t.Context()
		o.expectGet(t, "/version", http.StatusOK, `{"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"}`)

		put := func() error {
			_, err := o.kv.Put(ctx, &pb.PutRequest{Key: []byte("k")})
			return err
		}
		poll.Until(t, "v3 takes a put", func() bool { return put() == nil })
		if s := o.status(t); s.Version != "3.7.4" || s.StorageVersion != "3.7.0" || s.Leader != o.id || s.Header.Revision != 2 || s.IsLearner {
			t.Errorf("Status: %v", s)
		}
		if slow.Load() == 0 {
			t.Error("no request was logged as slow")
		}
		before := answered(o.HashKV(ctx, &pb.HashKVRequest{}))(t)
		answered(o.Hash(ctx, &pb.HashRequest{}))(t)
		answered(o.Defragment(ctx, &pb.DefragmentRequest{}))(t)
		answered(0, put())(t)
		then, now := answered(o.HashKV(ctx, &pb.HashKVRequest{Revision: 2}))(t), answered(o.HashKV(ctx, &pb.HashKVRequest{}))(t)
		if then.Hash != before.Hash || now.Hash == before.Hash {
			t.Errorf("HashKV: %v, later %v, and for the first revision %v", before, now, then)
		}

		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: o.id, Alarm: pb.AlarmType_NOSPACE}
		answered(o.Alarm(ctx, alarm))(t)
		o.expectGet(t, "/health", http.StatusServiceUnavailable, `{"health":"false","reason":"ALARM NOSPACE"}`)
		o.expectGet(t, "/health?serializable=true", http.StatusServiceUnavailable, "NOSPACE")
		o.expectGet(t, "/health?exclude=NOSPACE&serializable=true", http.StatusOK, `{"health":"true"}`)
		o.expectGet(t, "/readyz", http.StatusOK, "ok")
		alarm.Action = pb.AlarmRequest_DEACTIVATE
		answered(o.Alarm(ctx, alarm))(t)
		o.expectGet(t, "/health", http.StatusOK, `{"health":"true"}`)

		if _, err := o.Downgrade(ctx, &pb.DowngradeRequest{Version: "3.6"}); status.Code(err) != codes.FailedPrecondition {
			t.Errorf("Downgrade: %v", err)
		}
	})
}

func TestV3LearnerServesAndThenLeads(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		c.JoinLearner(0)
		voter, learner := operate(t, c.Nodes[0], httpapi.Config{}), operate(t, c.Nodes[1], httpapi.Config{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		key := []byte("k")
		poll.Until(t, "the learner forwards a put", func() bool {
			_, err := learner.kv.Put(ctx, &pb.PutRequest{Key: key})
			return err == nil
		})
		revision := answered(voter.kv.Put(ctx, &pb.PutRequest{Key: key}))(t).Header.Revision
		if got := answered(learner.kv.Range(ctx, &pb.RangeRequest{Key: key}))(t); got.Kvs[0].ModRevision != revision {
			t.Errorf("the learner reads %v after revision %d", got, revision)
		}
		watch := answered(learner.watch.Watch(ctx))(t)
		answered(0, watch.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: key}}}))(t)
		answered(watch.Recv())(t)
		answered(voter.kv.Put(ctx, &pb.PutRequest{Key: key}))(t)
		if got := answered(watch.Recv())(t); len(got.Events) != 1 {
			t.Errorf("the learner's watch gets %v", got)
		}
		if !learner.status(t).IsLearner || voter.status(t).IsLearner {
			t.Error("Status does not tell the learner from the voter")
		}
		poll.Until(t, "the learner is ready", func() bool {
			code, _ := apitest.SendJSON(t, http.MethodGet, learner.url+"/readyz", "")
			return code == http.StatusOK
		})
		rejectedWith(learner.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: voter.id}))(t, rpctypes.ErrGRPCNotLeader)

		poll.Until(t, "it is promoted and leads", func() bool {
			_, _ = voter.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: learner.id})
			_, _ = voter.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: learner.id})
			return voter.status(t).Leader == learner.id && c.Nodes[0].Status().Leader == learner.id
		})

		c.Stop(0)
		poll.Until(t, "Status reports no leader", func() bool {
			s := learner.status(t)
			return s.Leader == 0 && slices.Contains(s.Errors, "etcdserver: no leader")
		})
		if list := answered(learner.MemberList(ctx, &pb.MemberListRequest{}))(t); len(list.Members) != 2 {
			t.Errorf("MemberList without a quorum: %v", list)
		}
		learner.expectGet(t, "/health", http.StatusServiceUnavailable, `{"health":"false"}`)
		learner.expectGet(t, "/health?serializable=true", http.StatusOK, `{"health":"true"}`)
	})
}
