package v3api_test

import (
	"context"
	"errors"
	"io"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

func TestV3Lease(t *testing.T) {
	t.Parallel()
	apitest.RunParts(t, apitest.V3Node, apitest.Parts{
		"renewals": testRenewalsShareCommands,
	})
}

// Requests that arrive together share a log entry, and are answered in order.
func testRenewalsShareCommands(t *testing.T, node *cluster.Node) {
	const requests = 2000
	s := httpapi.NewServer(node, httpapi.Config{})
	c := apitest.DialGRPC(t, apitest.Run(t, s))
	leases := pb.NewLeaseClient(c)
	lease, err := leases.LeaseGrant(c.Ctx, &pb.LeaseGrantRequest{TTL: 600})
	apitest.ExpectStatus(t, "grant", err, "OK")
	want := func(i int) (id, ttl int64) {
		if i%2 == 0 {
			return lease.ID, 600
		}
		return int64(-i), 0
	}
	stream, err := leases.LeaseKeepAlive(c.Ctx)
	apitest.ExpectStatus(t, "opening a stream", err, "OK")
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
	apitest.ExpectStatus(t, "revoke", apitest.ErrOf(leases.LeaseRevoke(c.Ctx, &pb.LeaseRevokeRequest{ID: lease.ID})), "OK")

	idle, err := leases.LeaseKeepAlive(c.Ctx)
	apitest.ExpectStatus(t, "another stream", errors.Join(err, idle.Send(&pb.LeaseKeepAliveRequest{ID: 1}), apitest.ErrOf(idle.Recv())), "OK")
	ctx, cancel := context.WithTimeout(c.Ctx, apitest.Timeout)
	defer cancel()
	apitest.ExpectStatus(t, "closing the server", s.Close(ctx), "OK")
	apitest.ExpectStatus(t, "an open stream", apitest.ErrOf(idle.Recv()), "Unavailable")
}
