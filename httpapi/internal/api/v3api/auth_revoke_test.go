package v3api_test

import (
	"net/http"
	"testing"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3electionpb"
	"github.com/witan-kv/witan/httpapi/internal/api/v3api/v3lockpb"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

const canceledForPermission = " canceled (rpc error: code = PermissionDenied desc = etcdserver: permission denied)"

func testRevocationEndsWatches(t *testing.T, node *cluster.Node) {
	root := asRoot(t, node, httpapi.Config{})
	user := root.addUser("wes", below("lost", authpb.Permission_READ), below("kept", authpb.Permission_READ))
	w := user.watches("lost/a", "kept/a")

	root.revokeBelow("wes", "lost")
	w.expectPart(canceledForPermission) // without an event to set it off
	root.set("lost/a", "no")
	root.set("kept/a", "yes")
	w.expectPart(" PUT kept/a=yes")

	root.try(pb.Auth_UserChangePassword_FullMethodName, `name:"wes" password:"new"`, "OK")
	root.set("kept/a", "no")
	w.expectPart(" canceled (rpc error: code = Unauthenticated desc = etcdserver: invalid auth token)")
	apitest.ExpectStatus(t, "the stream", apitest.ErrOf(w.Recv()), invalidToken)
}

func testRevocationEndsWaits(t *testing.T, node *cluster.Node) {
	root := asRoot(t, node, httpapi.Config{})
	user := root.addUser("wanda", below("q", authpb.Permission_READWRITE))
	queued := func(want int64) {
		poll.Until(t, "the queue has its length", func() bool {
			r, err := root.Range(root.Ctx, &pb.RangeRequest{Key: []byte("q/l/"), RangeEnd: []byte("q/l0")})
			return err == nil && r.Count == want
		})
	}
	root.try(pb.Lease_LeaseGrant_FullMethodName, "ID:10 TTL:9000", "OK")
	root.try(pb.Lease_LeaseGrant_FullMethodName, "ID:11 TTL:9000", "OK")
	root.try(v3lockpb.Lock_Lock_FullMethodName, `name:"q/l" lease:10`, "OK")
	waiter := make(chan error, 1)
	go func() {
		waiter <- apitest.ErrOf(v3lockpb.NewLockClient(user).Lock(user.Ctx, &v3lockpb.LockRequest{Name: []byte("q/l"), Lease: 11}))
	}()
	queued(2)
	observer, err := v3electionpb.NewElectionClient(user).Observe(user.Ctx, &v3electionpb.LeaderRequest{Name: []byte("q/l")})
	apitest.ExpectStatus(t, "observing", err, "OK")
	apitest.ExpectStatus(t, "the leader", apitest.ErrOf(observer.Recv()), "OK")
	renewals, err := pb.NewLeaseClient(user).LeaseKeepAlive(user.Ctx)
	apitest.ExpectStatus(t, "a stream of renewals", err, "OK")
	apitest.ExpectStatus(t, "asking for one", renewals.Send(&pb.LeaseKeepAliveRequest{ID: 11}), "OK")
	apitest.ExpectStatus(t, "a renewal", apitest.ErrOf(renewals.Recv()), "OK")
	longPoll := apitest.OpenConn(t, root.address)
	if _, err := longPoll.Write([]byte("GET /v3/keys/q/none?wait=true HTTP/1.1\r\nHost: a\r\nAuthorization: " + user.token + "\r\n\r\n")); err != nil {
		t.Fatal(err)
	}

	root.revokeBelow("wanda", "q")
	apitest.ExpectStatus(t, "the waiter", <-waiter, permissionDenied)
	queued(1)
	apitest.ExpectStatus(t, "the observer", apitest.ErrOf(observer.Recv()), permissionDenied)
	if resp, err := http.ReadResponse(longPoll.Reader, nil); err != nil || resp.StatusCode != http.StatusForbidden {
		t.Errorf("the long poll: %v, %v", resp, err)
	}
	root.try(pb.Auth_UserDelete_FullMethodName, `name:"wanda"`, "OK")
	apitest.ExpectStatus(t, "the renewals", apitest.ErrOf(renewals.Recv()), invalidToken)
}

// A member whose lease has run out holds events back. Once it is renewed, it delivers those that are still allowed.
func testWatchesWaitForTheLease(t *testing.T, node *cluster.Node) {
	root := asRoot(t, node, httpapi.Config{})
	root.addUser("dora", below("held", authpb.Permission_READ), below("gone", authpb.Permission_READ))
	doubting := &doubtingNode{Node: node}
	w := visit(t, doubting, httpapi.Config{}).logIn("dora", "pw").watches("gone/a", "held/a")

	doubting.expired.Store(true)
	root.set("gone/a", "no")
	poll.Until(t, "the stream waits", func() bool { return doubting.doubts.Load() > 1 })
	root.set("held/a", "yes")
	root.revokeBelow("dora", "gone")
	doubting.expired.Store(false)
	w.expectPart(canceledForPermission)
	w.expectPart(" PUT held/a=yes")
}

func testGoClientLogsInAgain(t *testing.T, node *cluster.Node) {
	root := asRoot(t, node, httpapi.Config{})
	root.addUser("gopher", below("go", authpb.Permission_READWRITE))
	client := apitest.NewEtcdClient(t, clientv3.Config{Endpoints: []string{root.address}, Username: "gopher", Password: "pw", Context: root.Ctx})
	root.try(pb.Auth_UserChangePassword_FullMethodName, `name:"gopher" password:"pw"`, "OK") // which ends its token
	put, err := client.Put(root.Ctx, "go/a", "b")
	if err != nil {
		t.Fatalf("a put with an ended token: %v", err)
	}
	events := client.Watch(root.Ctx, "go/a", clientv3.WithRev(put.Header.Revision))
	if r := <-events; len(r.Events) != 1 {
		t.Fatalf("the watch: %v, %v", r, r.Err())
	}
	root.revokeBelow("gopher", "go")
	root.set("go/a", "secret")
	for r := range events {
		if len(r.Events) > 0 {
			t.Errorf("an event after the revocation: %v", r.Events)
		}
	}
	if err := root.Ctx.Err(); err != nil {
		t.Errorf("the watch has not ended: %v", err)
	}
}
