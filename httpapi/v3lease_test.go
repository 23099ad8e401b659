package httpapi_test

import (
	"context"
	"errors"
	"io"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
)

// Requests that arrive together share a log entry, and are answered in order.
func testRenewalsShareCommands(t *testing.T, node *cluster.Node) {
	const requests = 2000
	s := httpapi.NewServer(node, httpapi.Config{})
	c := dialGRPC(t, run(t, s))
	leases := pb.NewLeaseClient(c)
	lease, err := leases.LeaseGrant(c.ctx, &pb.LeaseGrantRequest{TTL: 600})
	expectStatus(t, "grant", err, "OK")
	want := func(i int) (id, ttl int64) {
		if i%2 == 0 {
			return lease.ID, 600
		}
		return int64(-i), 0
	}
	stream, err := leases.LeaseKeepAlive(c.ctx)
	expectStatus(t, "opening a stream", err, "OK")
	before := node.Status().Added[0].RaftIndex
	go func() {
		for i := range requests {
			id, _ := want(i)
			_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) // Recv reports a failure
		}
		_ = stream.CloseSend()
	}()
	for i := range requests {
		resp, err := stream.Recv()
		if id, ttl := want(i); err != nil || resp.ID != id || resp.TTL != ttl {
			t.Fatalf("answer %d: %v, %v", i, resp, err)
		}
	}
	if _, err := stream.Recv(); !errors.Is(err, io.EOF) {
		t.Errorf("after the last answer: %v", err)
	}
	if entries := node.Status().Added[0].RaftIndex - before; entries >= requests {
		t.Errorf("%d renewals took %d log entries", requests, entries)
	}
	expectStatus(t, "revoke", errOf(leases.LeaseRevoke(c.ctx, &pb.LeaseRevokeRequest{ID: lease.ID})), "OK")

	idle, err := leases.LeaseKeepAlive(c.ctx)
	expectStatus(t, "another stream", errors.Join(err, idle.Send(&pb.LeaseKeepAliveRequest{ID: 1}), errOf(idle.Recv())), "OK")
	ctx, cancel := context.WithTimeout(c.ctx, testTimeout)
	defer cancel()
	expectStatus(t, "closing the server", s.Close(ctx), "OK")
	expectStatus(t, "an open stream", errOf(idle.Recv()), "Unavailable")
}
