package v3api_test

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestV3Range(t *testing.T) {
	t.Parallel()
	apitest.RunParts(t, apitest.V3Node, apitest.Parts{
		"range stream": testRangeStream, "large range": testLargeRange, "unread large range": testUnreadLargeRange,
	})
}

// putLargeRange puts 2 MB in keys of many sizes, and returns the request for them at the last revision.
func putLargeRange(c *apitest.GRPCClient) *pb.RangeRequest {
	all := &pb.RangeRequest{Key: fmt.Appendf(nil, "%s/", c.Key()), RangeEnd: fmt.Appendf(nil, "%s0", c.Key())}
	lease, err := pb.NewLeaseClient(c).LeaseGrant(c.Ctx, &pb.LeaseGrantRequest{TTL: 3600})
	apitest.ExpectStatus(c.T, "grant", err, "OK")
	for i := range 60 {
		size := []int{0, 1, 127, 600, 20_000, 190_000}[i%6]
		put, err := c.Put(c.Ctx, &pb.PutRequest{Key: fmt.Appendf(nil, "%s%02d", all.Key, i), Value: bytes.Repeat([]byte{byte(i)}, size), Lease: lease.GetID() * int64(i%2)})
		apitest.ExpectStatus(c.T, "put", err, "OK")
		all.Revision = put.GetHeader().GetRevision()
	}
	return all
}

// A server that may build no response above 256 KiB must answer like one that builds them whole.
func testLargeRange(t *testing.T, node *cluster.Node) {
	tightAt := apitest.Serve(t, node, httpapi.Config{MemoryLimit: 1 << 20, Limits: httpserver.Limits{MaxBufferBytes: 8 << 10}})
	roomyAt := apitest.Serve(t, node, httpapi.Config{})
	tight, roomy := apitest.DialGRPC(t, tightAt), apitest.DialGRPC(t, roomyAt)
	all := putLargeRange(roomy)
	for _, options := range []*pb.RangeRequest{
		{}, {Limit: 19}, {Limit: 35}, {Limit: 36}, {Limit: 60}, {Limit: -1}, {KeysOnly: true}, {CountOnly: true}, {SortOrder: pb.RangeRequest_ASCEND},
		{MinModRevision: all.Revision - 40, Limit: 30}, {MaxCreateRevision: all.Revision - 1},
	} {
		r := proto.CloneOf(all)
		proto.Merge(r, options)
		want, err := roomy.Range(roomy.Ctx, r)
		apitest.ExpectStatus(t, "whole", err, "OK")
		got, err := tight.Range(tight.Ctx, r)
		apitest.ExpectStatus(t, "in parts", err, "OK")
		if !proto.Equal(got, want) {
			t.Errorf("%v: %d keys of %d, want %d of %d", options, len(got.GetKvs()), got.GetCount(), len(want.Kvs), want.Count)
		}
		if options.Limit != 19 { // two chunks; checking megabytes of JSON against the document takes long
			continue
		}
		_, wantText := apitest.Request(t, roomyAt, "POST", "/v3/kv/range", protojson.Format(r))
		_, gotText := apitest.Request(t, tightAt, "POST", "/v3/kv/range", protojson.Format(r))
		_, wantText, _ = strings.Cut(wantText, `"raft_term"`)
		if _, rest, found := strings.Cut(gotText, `"raft_term"`); !found || rest != wantText {
			t.Errorf("%v as JSON: %d bytes, want %d: %.200s", options, len(rest), len(wantText), gotText)
		}
	}
	all.SortOrder = pb.RangeRequest_DESCEND
	apitest.ExpectStatus(t, "a sorted range", apitest.ErrOf(tight.Range(tight.Ctx, all)), "ResourceExhausted etcdserver: the response would take more")
}

func testUnreadLargeRange(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20, WriteTimeout: time.Second}})
	c := apitest.DialGRPC(t, address)
	stream, err := c.NewStream(c.Ctx, &grpc.StreamDesc{}, pb.KV_Range_FullMethodName)
	apitest.ExpectStatus(t, "opening", err, "OK")
	apitest.ExpectStatus(t, "sending", stream.SendMsg(putLargeRange(c)), "OK")
	apitest.ExpectMetric(t, address, `grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Range",grpc_service="etcdserverpb.KV",grpc_type="unary"} 1`)
	var resp pb.RangeResponse
	if err := stream.RecvMsg(&resp); err == nil {
		t.Errorf("a response that was broken off has %d keys and no error", len(resp.Kvs))
	}
}

func testRangeStream(t *testing.T, node *cluster.Node) {
	c := apitest.DialGRPC(t, apitest.Serve(t, node, httpapi.Config{}))
	prefix := string(c.Key())
	for i := range 5 {
		apitest.ExpectStatus(t, "put", apitest.ErrOf(c.Put(c.Ctx, &pb.PutRequest{Key: fmt.Append(nil, prefix, "/", i), Value: make([]byte, 600<<10)})), "OK")
	}
	all := &pb.RangeRequest{Key: []byte(prefix + "/"), RangeEnd: []byte(prefix + "0"), Limit: 4}
	whole, err := c.Range(c.Ctx, all)
	apitest.ExpectStatus(t, "range", err, "OK")
	stream, err := c.RangeStream(c.Ctx, all)
	apitest.ExpectStatus(t, "opening a stream", err, "OK")
	merged, chunks := new(pb.RangeResponse), 0
	for ; merged.Header == nil; chunks++ {
		chunk, err := stream.Recv()
		apitest.ExpectStatus(t, "a chunk", err, "OK")
		proto.Merge(merged, chunk.RangeResponse)
	}
	if chunks < 2 || !proto.Equal(merged, whole) {
		t.Errorf("%d chunks have %d of %d keys, and the header %v", chunks, len(merged.Kvs), merged.Count, merged.Header)
	}
}

// The write timeout is for a client that takes nothing, however long the whole response takes.
func TestLargeRangeOverSlowAndCutLink(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		members, world := clustertest.Start(t, clustertest.Options{}), simtest.Of(t)
		apitest.AwaitV3(t, members.Nodes[0])
		const timeout = 2 * time.Second
		c := apitest.DialGRPC(t, apitest.ServeMember(t, members, 0, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20, WriteTimeout: timeout}}))
		all := putLargeRange(c)
		want, err := c.Range(c.Ctx, all)
		apitest.ExpectStatus(t, "over a healthy link", err, "OK")

		// read asks for the range over a slow link, which is cut for a while in the middle of the response.
		read := func(cut time.Duration) (*pb.RangeResponse, error) {
			slow := simtest.Link{Delay: 20 * time.Millisecond, BytesPerSecond: 256 << 10}
			members.Host(0).SetLink(world.Client, slow)
			var weather sync.WaitGroup
			defer weather.Wait()
			weather.Go(func() {
				time.Sleep(time.Second)
				members.Host(0).SetLink(world.Client, simtest.Link{Cut: true})
				time.Sleep(cut)
				members.Host(0).SetLink(world.Client, slow)
			})
			return c.Range(c.Ctx, all)
		}
		begun := time.Now()
		if got, err := read(timeout / 4); !proto.Equal(got, want) || time.Since(begun) < 3*timeout {
			t.Errorf("with a short cut: %d of %d keys after %v, %v", len(got.GetKvs()), len(want.Kvs), time.Since(begun), err)
		}
		// The member closes the connection in the middle of the message, which no status can follow.
		apitest.ExpectStatus(t, "with a long cut", apitest.ErrOf(read(3*timeout)), "Internal unexpected EOF")
		world.Heal()
		apitest.ExpectStatus(t, "afterwards", apitest.ErrOf(c.Range(c.Ctx, all)), "OK")
	})
}
