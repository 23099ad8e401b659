package httpapi_test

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
	"github.com/witan-kv/witan/internal/simtest"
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

func testRangeStream(t *testing.T, node *cluster.Node) {
	c := dialGRPC(t, serve(t, node, httpapi.Config{}))
	prefix := string(c.key())
	for i := range 5 {
		expectStatus(t, "put", errOf(c.Put(c.ctx, &pb.PutRequest{Key: fmt.Append(nil, prefix, "/", i), Value: make([]byte, 600<<10)})), "OK")
	}
	all := &pb.RangeRequest{Key: []byte(prefix + "/"), RangeEnd: []byte(prefix + "0"), Limit: 4}
	whole, err := c.Range(c.ctx, all)
	expectStatus(t, "range", err, "OK")
	stream, err := c.RangeStream(c.ctx, all)
	expectStatus(t, "opening a stream", err, "OK")
	merged, chunks := new(pb.RangeResponse), 0
	for ; merged.Header == nil; chunks++ {
		chunk, err := stream.Recv()
		expectStatus(t, "a chunk", err, "OK")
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
		awaitFlat(t, members.Nodes[0])
		const timeout = 2 * time.Second
		c := dialGRPC(t, serveMember(t, members, 0, httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20, WriteTimeout: timeout}}))
		all := putLargeRange(c)
		want, err := c.Range(c.ctx, all)
		expectStatus(t, "over a healthy link", err, "OK")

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
			return c.Range(c.ctx, all)
		}
		begun := time.Now()
		if got, err := read(timeout / 4); !proto.Equal(got, want) || time.Since(begun) < 3*timeout {
			t.Errorf("with a short cut: %d of %d keys after %v, %v", len(got.GetKvs()), len(want.Kvs), time.Since(begun), err)
		}
		// The member closes the connection in the middle of the message, which no status can follow.
		expectStatus(t, "with a long cut", errOf(read(3*timeout)), "Internal unexpected EOF")
		world.Heal()
		expectStatus(t, "afterwards", errOf(c.Range(c.ctx, all)), "OK")
	})
}
