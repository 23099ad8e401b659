package apitest

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// GRPCClient is one gRPC connection. Its calls end with the test, or after Timeout.
type GRPCClient struct {
	*grpc.ClientConn
	pb.KVClient
	T   *testing.T
	Ctx context.Context
}

// Key returns a key that no other test uses.
func (c *GRPCClient) Key() []byte { return []byte(c.T.Name()) }

// PutKey sets c.Key to a value of size bytes.
func (c *GRPCClient) PutKey(size int, options ...grpc.CallOption) error {
	_, err := c.Put(c.Ctx, &pb.PutRequest{Key: c.Key(), Value: []byte(strings.Repeat("v", size))}, options...)
	return err
}

// GetKey reads c.Key.
func (c *GRPCClient) GetKey() error {
	_, err := c.Range(c.Ctx, &pb.RangeRequest{Key: c.Key()})
	return err
}

// WatchKey returns a stream on which a watch of c.Key has been created.
func (c *GRPCClient) WatchKey(ctx context.Context) pb.Watch_WatchClient {
	c.T.Helper()
	stream, err := pb.NewWatchClient(c).Watch(ctx)
	if err == nil {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: c.Key()}}})
	}
	ExpectStatus(c.T, "opening a watch", err, "OK")
	if r, err := stream.Recv(); err != nil || !r.Created || r.Canceled {
		c.T.Fatalf("creating a watch: %v, %v", r, err)
	}
	return stream
}

// DialGRPC connects on the test's network.
func DialGRPC(t *testing.T, address string, options ...grpc.DialOption) *GRPCClient {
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
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	t.Cleanup(func() { cancel(); _ = conn.Close() })
	return &GRPCClient{conn, pb.NewKVClient(conn), t, ctx}
}

// ErrOf drops the result of a call.
func ErrOf[T any](_ T, err error) error { return err }

// ExpectStatus checks that the code and message of err begin with want, as in "Unavailable etcdserver: no".
func ExpectStatus(t *testing.T, what string, err error, want string) {
	t.Helper()
	if got := fmt.Sprint(status.Code(err), " ", status.Convert(err).Message()); !strings.HasPrefix(got, want) {
		t.Fatalf("%s: got %q, want %q", what, got, want)
	}
}

// DescriptorOf returns the descriptor of a message, a service or a method, by its name in etcd.
func DescriptorOf[D protoreflect.Descriptor](t *testing.T, name string) D {
	t.Helper()
	full := protoreflect.FullName(strings.ReplaceAll(strings.TrimPrefix(name, "/"), "/", "."))
	d, err := protoregistry.GlobalFiles.FindDescriptorByName(full)
	if err != nil { // Lock and Election are registered under names of our own
		d, err = protoregistry.GlobalFiles.FindDescriptorByName("witan." + full)
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return d.(D)
}

// NewEtcdClient returns etcd's Go client on the test's network. It is closed when the test ends.
func NewEtcdClient(t *testing.T, config clientv3.Config) *clientv3.Client {
	t.Helper()
	config.Logger, config.DialOptions = zap.NewNop(), []grpc.DialOption{grpc.WithContextDialer(simtest.NetworkOf(t).Dial)}
	c, err := clientv3.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}
