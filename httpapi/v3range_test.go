package httpapi_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
)

// putLargeRange puts 2 MB in keys of many sizes, and returns the request for them at the last revision.
func putLargeRange(c *grpcClient) *pb.RangeRequest {
	all := &pb.RangeRequest{Key: fmt.Appendf(nil, "%s/", c.key()), RangeEnd: fmt.Appendf(nil, "%s0", c.key())}
	lease, err := pb.NewLeaseClient(c).LeaseGrant(c.ctx, &pb.LeaseGrantRequest{TTL: 3600})
	expectStatus(c.t, "grant", err, "OK")
	for i := range 60 {
		size := []int{0, 1, 127, 600, 20_000, 190_000}[i%6]
		put, err := c.Put(c.ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "%s%02d", all.Key, i), Value: bytes.Repeat([]byte{byte(i)}, size), Lease: lease.GetID() * int64(i%2)})
		expectStatus(c.t, "put", err, "OK")
		all.Revision = put.GetHeader().GetRevision()
	}
	return all
}

// A server that may build no response above 256 KiB must answer like one that builds them whole.
func testLargeRange(t *testing.T, node *cluster.Node) {
	tightAt := serve(t, node, httpapi.Config{MemoryLimit: 1 << 20, Limits: httpserver.Limits{MaxBufferBytes: 8 << 10}})
	roomyAt := serve(t, node, httpapi.Config{})
	tight, roomy := dialGRPC(t, tightAt), dialGRPC(t, roomyAt)
	all := putLargeRange(roomy)
	for _, options := range []*pb.RangeRequest{
		{}, {Limit: 19}, {Limit: 35}, {Limit: 36}, {Limit: 60}, {Limit: -1}, {KeysOnly: true}, {CountOnly: true}, {SortOrder: pb.RangeRequest_ASCEND},
		{MinModRevision: all.Revision - 40, Limit: 30}, {MaxCreateRevision: all.Revision - 1},
	} {
		r := proto.CloneOf(all)
		proto.Merge(r, options)
		want, err := roomy.Range(roomy.ctx, r)
		expectStatus(t, "whole", err, "OK")
		got, err := tight.Range(tight.ctx, r)
		expectStatus(t, "in parts", err, "OK")
		want.Header.Revision = max(want.Header.Revision, got.GetHeader().GetRevision()) // other tests write too
		if !proto.Equal(got, want) {
			t.Errorf("%v: %d keys of %d, want %d of %d", options, len(got.GetKvs()), got.GetCount(), len(want.Kvs), want.Count)
		}
		if options.Limit != 19 { // two chunks; checking megabytes of JSON against the document takes long
			continue
		}
		_, wantText := request(t, roomyAt, "POST", "/v3/kv/range", protojson.Format(r))
		_, gotText := request(t, tightAt, "POST", "/v3/kv/range", protojson.Format(r))
		_, wantText, _ = strings.Cut(wantText, `"raft_term"`)
		if _, rest, found := strings.Cut(gotText, `"raft_term"`); !found || rest != wantText {
			t.Errorf("%v as JSON: %d bytes, want %d: %.200s", options, len(rest), len(wantText), gotText)
		}
	}
	all.SortOrder = pb.RangeRequest_DESCEND
	expectStatus(t, "a sorted range", errOf(tight.Range(tight.ctx, all)), "ResourceExhausted etcdserver: the response would take more")
}

func testUnreadLargeRange(t *testing.T, node *cluster.Node) {
	address := serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20, WriteTimeout: time.Second}})
	c := dialGRPC(t, address)
	stream, err := c.NewStream(c.ctx, &grpc.StreamDesc{}, pb.KV_Range_FullMethodName)
	expectStatus(t, "opening", err, "OK")
	expectStatus(t, "sending", stream.SendMsg(putLargeRange(c)), "OK")
	expectMetric(t, address, `grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} 1`)
	var resp pb.RangeResponse
	if err := stream.RecvMsg(&resp); err == nil {
		t.Errorf("a response that was broken off has %d keys and no error", len(resp.Kvs))
	}
}
