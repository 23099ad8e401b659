package v3api_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/prototext"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// watchedMember is a real member behind gRPC. Tests write to its key space directly.
type watchedMember struct {
	v3kv.Space
	t       *testing.T
	ctx     context.Context // ends a test that would hang
	server  *httpapi.Server
	address string
}

func startWatchedMember(t *testing.T, c httpapi.Config) *watchedMember {
	t.Helper()
	return serveWatchedMember(t, clustertest.Start(t, clustertest.Options{}), c)
}

// serveWatchedMember serves the first member of a simulated cluster.
func serveWatchedMember(t *testing.T, members *clustertest.Cluster, c httpapi.Config) *watchedMember {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	c.Limits.WriteTimeout = time.Hour // tests pause their clients
	space, server := apitest.AwaitV3(t, members.Nodes[0]), httpapi.NewServer(members.Nodes[0], c)
	return &watchedMember{Space: space, t: t, ctx: ctx, server: server, address: apitest.RunOn(t, server, simtest.Listen(t, members.Host(0)))}
}

// connect returns a new connection. Its windows are fixed, so a stream that is not read soon stalls.
func (m *watchedMember) connect() *grpc.ClientConn {
	return apitest.DialGRPC(m.t, m.address).ClientConn
}

func (m *watchedMember) must(_ any, err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// set gives value to keys, in one revision.
func (m *watchedMember) set(value string, keys ...string) {
	m.t.Helper()
	txn := &pb.TxnRequest{}
	for _, key := range keys {
		put := &pb.PutRequest{Key: []byte(key), Value: []byte(value)}
		txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	m.must(m.Txn(m.ctx, txn, nil))
}

func (m *watchedMember) remove(key, end string) {
	m.t.Helper()
	m.must(m.DeleteRange(m.ctx, &pb.DeleteRangeRequest{Key: []byte(key), RangeEnd: []byte(end)}, nil))
}

func (m *watchedMember) compact(revision int64) {
	m.t.Helper()
	m.must(m.Compact(m.ctx, &pb.CompactionRequest{Revision: revision}))
}

// watchClient is a stream of watches.
type watchClient struct {
	pb.Watch_WatchClient
	m *watchedMember
}

func (m *watchedMember) openWatches(conn *grpc.ClientConn) watchClient {
	m.t.Helper()
	stream, err := pb.NewWatchClient(conn).Watch(m.ctx)
	m.must(nil, err)
	return watchClient{stream, m}
}

// ask sends a request that is written in protobuf's text format.
func (c watchClient) ask(format string, args ...any) {
	c.m.t.Helper()
	var r pb.WatchRequest
	c.m.must(nil, prototext.Unmarshal(fmt.Appendf(nil, format, args...), &r))
	c.m.must(nil, c.Send(&r))
}

func (c watchClient) create(fields string) {
	c.m.t.Helper()
	c.ask("create_request{%s}", fields)
}

func (c watchClient) next() *pb.WatchResponse {
	c.m.t.Helper()
	r, err := c.Recv()
	c.m.must(nil, err)
	return r
}

// expect reads responses. Each is written as "id@revision", its flags, and its events.
func (c watchClient) expect(want ...string) {
	c.m.t.Helper()
	for _, want := range want {
		if got := showWatchResponse(c.next()); got != want {
			c.m.t.Fatalf("got %q, want %q", got, want)
		}
	}
}

func showWatchResponse(r *pb.WatchResponse) string {
	text := fmt.Sprintf("%d@%d", r.WatchId, r.Header.Revision)
	add := func(when bool, format string, args ...any) {
		if when {
			text += fmt.Sprintf(format, args...)
		}
	}
	add(r.Created, " created")
	add(r.Canceled, " canceled")
	add(r.CancelReason != "", " (%s)", r.CancelReason)
	add(r.CompactRevision != 0, " compacted at %d", r.CompactRevision)
	add(r.Fragment, " fragment")
	for _, e := range r.Events {
		add(true, " %v %s=%.3s", e.Type, e.Kv.Key, e.Kv.Value)
		add(e.PrevKv != nil, "<%.3s", e.PrevKv.GetValue())
	}
	return text
}
