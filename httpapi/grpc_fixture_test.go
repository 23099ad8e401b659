package httpapi_test

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/internal/simtest"
)

// faultyNode is a real member whose flat key space can be made to fail.
type faultyNode struct {
	*cluster.Node
	noSpace    error
	leaderless atomic.Bool
	put        func(context.Context, *pb.PutRequest) error // runs before each put, and may refuse it
}

func (n *faultyNode) Flat() (flatapi.Space, error) {
	if n.noSpace != nil {
		return nil, n.noSpace
	}
	space, err := n.Node.Flat()
	return faultySpace{space, n}, err
}

type faultySpace struct {
	flatapi.Space
	node *faultyNode
}

func (s faultySpace) Leader() uint64 {
	if s.node.leaderless.Load() {
		return 0
	}
	return s.Space.Leader()
}

func (s faultySpace) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	if s.node.put != nil {
		if err := s.node.put(ctx, r); err != nil {
			return nil, err
		}
	}
	return s.Space.Put(ctx, r)
}

// grpcClient is one gRPC connection. Its calls end with the test, or after testTimeout.
type grpcClient struct {
	*grpc.ClientConn
	pb.KVClient
	t   *testing.T
	ctx context.Context
}

// dialGRPC connects on the test's network.
func dialGRPC(t *testing.T, address string, options ...grpc.DialOption) *grpcClient {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, append([]grpc.DialOption{
		grpc.WithContextDialer(simtest.NetworkOf(t).Dial),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStaticStreamWindowSize(64 << 10), // so that a stream that is not read stalls
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32)),
	}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(func() { cancel(); _ = conn.Close() })
	return &grpcClient{conn, pb.NewKVClient(conn), t, ctx}
}

// key returns a key that no other test uses.
func (c *grpcClient) key() []byte { return []byte(c.t.Name()) }

// put sets c.key to a value of size bytes.
func (c *grpcClient) put(size int, options ...grpc.CallOption) error {
	_, err := c.Put(c.ctx, &pb.PutRequest{Key: c.key(), Value: []byte(strings.Repeat("v", size))}, options...)
	return err
}

func (c *grpcClient) get() error {
	_, err := c.Range(c.ctx, &pb.RangeRequest{Key: c.key()})
	return err
}

// watch returns a stream on which a watch of c.key has been created.
func (c *grpcClient) watch(ctx context.Context) pb.Watch_WatchClient {
	c.t.Helper()
	stream, err := pb.NewWatchClient(c).Watch(ctx)
	if err == nil {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: c.key()}}})
	}
	expectStatus(c.t, "opening a watch", err, "OK")
	if r, err := stream.Recv(); err != nil || !r.Created || r.Canceled {
		c.t.Fatalf("creating a watch: %v, %v", r, err)
	}
	return stream
}

// errOf drops the result of a call.
func errOf[T any](_ T, err error) error { return err }

// expectStatus checks that the code and message of err begin with want, as in "Unavailable etcdserver: no".
func expectStatus(t *testing.T, what string, err error, want string) {
	t.Helper()
	if got := fmt.Sprint(status.Code(err), " ", status.Convert(err).Message()); !strings.HasPrefix(got, want) {
		t.Fatalf("%s: got %q, want %q", what, got, want)
	}
}
