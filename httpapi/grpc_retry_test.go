package httpapi_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/v3kv"
)

// etcd's Go client repeats a write that was rejected before anything was done.
func TestRejectedWritesAreRepeated(t *testing.T) {
	t.Parallel()
	apitest.RunParts(t, apitest.V3Node, apitest.Parts{
		"starting": func(t *testing.T, node *cluster.Node) {
			starting := apitest.Run(t, httpapi.NewStartingServer(httpapi.Config{}))
			apitest.ExpectStatus(t, "the end of the hold on handshakes", apitest.DialGRPC(t, starting).GetKey(), "Unavailable the member has not started yet")
			expectEachPutOnce(t, starting, node)
			ctx, c := etcdClientOf(t, starting, apitest.Serve(t, node, httpapi.Config{}))
			for range 6 {
				if _, err := c.Authenticate(ctx, "root", "pw"); !errors.Is(err, rpctypes.ErrAuthNotEnabled) {
					t.Errorf("a login: %v", err)
				}
			}
		},
		"rate": func(t *testing.T, node *cluster.Node) {
			expectEachPutOnce(t, apitest.Serve(t, node, httpapi.Config{Admission: admission.Limits{Rate: 1}}), node)
		},
		"gateway": func(t *testing.T, node *cluster.Node) {
			expectEachPutOnce(t, apitest.ServeGateway(t, simtest.NetworkOf(t).FreeAddress()), node)
		},
		"response budget": testTxnWithoutRoom,
	})
	t.Run("removed", func(t *testing.T) {
		t.Parallel()
		simtest.Run(t, func(t *testing.T) {
			node, address := serveRemovedMember(t)
			expectEachPutOnce(t, address, node)
		})
	})
	t.Run("removed, over HTTP", func(t *testing.T) {
		t.Parallel()
		simtest.Run(t, func(t *testing.T) {
			_, address := serveRemovedMember(t)
			for _, r := range [][3]string{{"PUT", "/v2/keys/a", ""}, {"POST", "/v3/kv/put", `{"key":"YQ=="}`}, {"PUT", "/v3/keys/a", "v"}} {
				if resp, body := apitest.Request(t, address, r[0], r[1], r[2]); resp.StatusCode != http.StatusServiceUnavailable || resp.Header.Get("Retry-After") == "" {
					t.Errorf("%s: %s, %v, %s", r[1], resp.Status, resp.Header, body)
				}
			}
		})
	})
}

// serveRemovedMember returns the member that stays, and the address of one that has removed itself.
func serveRemovedMember(t *testing.T) (stays *cluster.Node, removed string) {
	t.Helper()
	c := clustertest.Start(t, clustertest.Options{Members: 2})
	apitest.AwaitV3(t, c.Nodes[1])
	if err := c.Nodes[1].RemoveMember(t.Context(), c.Nodes[1].Status().ID); err != nil {
		t.Fatal(err)
	}
	return c.Nodes[0], apitest.ServeMember(t, c, 1, httpapi.Config{})
}

// expectEachPutOnce writes with a client that knows a server which rejects, and one of node.
func expectEachPutOnce(t *testing.T, rejecting string, node *cluster.Node) {
	t.Helper()
	ctx, c := etcdClientOf(t, rejecting, apitest.Serve(t, node, httpapi.Config{}))
	const puts = 6
	for range puts {
		if _, err := c.Put(ctx, "k", "v"); err != nil {
			t.Fatal(err)
		}
	}
	if r, err := c.Get(ctx, "k"); err != nil || r.Kvs[0].Version != puts {
		t.Errorf("after %d puts: %v, %v", puts, r, err)
	}
}

// The client takes every transaction for a write.
func testTxnWithoutRoom(t *testing.T, node *cluster.Node) {
	good := apitest.Serve(t, node, httpapi.Config{})
	_, loader := etcdClientOf(t, good)
	ctx, c := etcdClientOf(t, apitest.Serve(t, memberWithoutRoom{node}, httpapi.Config{}), good)
	if _, err := loader.Put(ctx, "large", strings.Repeat("v", 200<<10)); err != nil {
		t.Fatal(err)
	}
	for range 6 {
		if _, err := c.Txn(ctx).Then(clientv3.OpGet("large")).Commit(); err != nil {
			t.Fatal(err)
		}
	}
	var failed error // by the member that has deleted the key, and must not make the client do that again
	for i := 0; i < 20 && failed == nil; i++ {
		if _, err := loader.Put(ctx, "large", strings.Repeat("v", 200<<10)); err != nil {
			t.Fatal(err)
		}
		_, failed = c.Txn(ctx).Then(clientv3.OpDelete("large", clientv3.WithPrevKV())).Commit()
	}
	apitest.ExpectStatus(t, "a delete without room for its response", failed, "Unavailable etcdserver: the request may have been applied")
}

// memberWithoutRoom has no memory for the response to a transaction.
type memberWithoutRoom struct{ *cluster.Node }

func (m memberWithoutRoom) Flat() (v3kv.Space, error) {
	space, err := m.Node.Flat()
	return spaceWithoutRoom{space}, err
}

type spaceWithoutRoom struct{ v3kv.Space }

func (s spaceWithoutRoom) Txn(ctx context.Context, r *pb.TxnRequest, _ v3kv.Reserve) (*pb.TxnResponse, error) {
	return s.Space.Txn(ctx, r, func(int, int) error { return budget.ErrExhausted })
}

// etcdClientOf returns etcd's Go client, and a context for its calls.
func etcdClientOf(t *testing.T, endpoints ...string) (context.Context, *clientv3.Client) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), apitest.Timeout)
	t.Cleanup(cancel)
	return ctx, apitest.NewEtcdClient(t, clientv3.Config{Endpoints: endpoints})
}
