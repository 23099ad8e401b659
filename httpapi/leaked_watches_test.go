package httpapi_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// leakWatches creates up to limit watches on a new stream, and returns how many it got.
func leakWatches(ctx context.Context, c *apitest.GRPCClient, key string, limit int) (n int, err error) {
	stream, err := pb.NewWatchClient(c).Watch(ctx)
	for ; err == nil && n < limit; n++ {
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte(key)}}}) // Recv has the error
		if _, err = stream.Recv(); err != nil {
			break
		}
	}
	return n, err
}

// leakPolls opens requests for a target until one is rejected, and returns how many are open.
func leakPolls(t *testing.T, from *simtest.Host, address, target string) (n int, hangUp func()) {
	t.Helper()
	client := http.Client{Transport: simtest.Transport(t, from)}
	ctx, hangUp := context.WithCancel(t.Context())
	for ; ; n++ {
		req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+target, nil)
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = resp.Body.Close() })
		if resp.StatusCode != http.StatusOK || n == 100 {
			return n, hangUp
		}
	}
}

func TestLeakedWatchesLeaveRoomForOthers(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node, leaker, other := apitest.V3Node(t), simtest.Of(t).NewHost(), simtest.Of(t).NewHost()
		twenty := httpapi.Config{Admission: admission.Limits{Watches: 20}}
		dial := func(from *simtest.Host, address string) *apitest.GRPCClient {
			return apitest.DialGRPC(t, address, grpc.WithContextDialer(from.Dial))
		}
		mustWatch := func(c *apitest.GRPCClient, key string, n int) {
			t.Helper()
			if got, err := leakWatches(t.Context(), c, key, n); err != nil {
				t.Fatalf("got %d watches of %d: %v", got, n, err)
			}
		}
		mustStop := func(c *apitest.GRPCClient, key string, want int, why string) {
			t.Helper()
			if n, err := leakWatches(t.Context(), c, key, 100); n != want || err == nil || !strings.Contains(err.Error(), why) {
				t.Fatalf("got %d watches and %v, want %d and %q", n, err, want, why)
			}
		}

		// A stream gets the whole limit. The stream, its connection and its address each leave some of the reserve to their neighbours.
		address := apitest.Serve(t, node, twenty)
		conn := dial(leaker, address)
		mustStop(conn, "k", 20, "this stream has its share of the watches: --max-watches is 20")
		mustWatch(conn, "k", 20)
		mustWatch(conn, "k", 1)
		mustStop(conn, "k", 0, "this connection has")
		mustWatch(dial(leaker, address), "k", 3)
		mustStop(dial(leaker, address), "k", 0, "this address has")
		mustWatch(dial(other, address), "k", 2)
		mustStop(dial(other, address), "k", 0, "too many watches are open")

		// Parked polls count for their address, also where connections are scarcer than watches.
		for _, config := range []httpapi.Config{twenty, {Admission: admission.Limits{Watches: 1000, Connections: 22}}} {
			address := apitest.Serve(t, node, config)
			n, hangUp := leakPolls(t, leaker, address, "/v2/keys/k?wait=true")
			if n != 20 {
				t.Fatalf("%+v: one address has %d polls, want 20", config.Admission, n)
			}
			mustWatch(dial(other, address), "k", 1)
			hangUp()
			poll.Until(t, "the address has its share again", func() bool {
				n, hangUp := leakPolls(t, leaker, address, "/v2/keys/k?wait=true")
				hangUp()
				return n >= 19
			})
		}

		// A refused watch does not keep its connection, where those are scarce.
		address = apitest.Serve(t, node, httpapi.Config{Admission: admission.Limits{Watches: 1000, Connections: 20}})
		_, hangUp := leakPolls(t, leaker, address, "/v2/keys/k?wait=true")
		refused := dial(leaker, address)
		mustStop(refused, "k", 0, "this address has its share of the connections")
		poll.Until(t, "gRPC's connection is closed", func() bool { return refused.GetState() == connectivity.Idle })
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/v2/keys/k?wait=true", nil)
		if resp, err := simtest.Transport(t, leaker).RoundTrip(req); err != nil || resp.Body.Close() != nil || !resp.Close {
			t.Errorf("a refused poll: %v, %v", resp, err)
		}
		hangUp()

		// Streams without a watch.
		address = apitest.Serve(t, node, twenty)
		conn = dial(leaker, address)
		for range 21 {
			mustWatch(conn, "k", 0)
		}
		time.Sleep(time.Second) // they arrive
		mustStop(conn, "k", 0, "this connection has")
		mustWatch(dial(leaker, address), "k", 1)

		// Long keys take memory that all clients share.
		address = apitest.Serve(t, node, httpapi.Config{Admission: admission.Limits{Watches: 1000}, Limits: httpserver.Limits{MaxBufferBytes: 1 << 20}})
		long := strings.Repeat("k", 16<<10)
		mustStop(dial(leaker, address), long, 36, "this stream has its share of the memory")
		mustWatch(dial(leaker, address), long, 36)
		mustWatch(dial(other, address), long, 8)
	})
}
