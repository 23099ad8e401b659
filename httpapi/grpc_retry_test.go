package httpapi_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/internal/flatapi"
	"github.com/witan-kv/witan/internal/freeport"
)

// etcd's Go client repeats a write that was refused before anything was done.
func TestRefusedWritesAreRepeated(t *testing.T) {
	t.Parallel()
	starting := run(t, httpapi.NewStartingServer(httpapi.Config{}))
	nodes := clustertest.Start(t, clustertest.Options{Members: 2}).Nodes
	node, removed := nodes[0], nodes[1]
	if err := removed.RemoveMember(t.Context(), removed.Status().ID); err != nil {
		t.Fatal(err)
	}
	good := serve(t, node, httpapi.Config{})
	expectStatus(t, "the end of the hold on handshakes", dialGRPC(t, starting).get(), "Unavailable the member has not started yet")
	for name, refusing := range map[string]string{
		"starting": starting,
		"rate":     serve(t, node, httpapi.Config{Admission: admission.Limits{Rate: 1}}),
		"removed":  serve(t, removed, httpapi.Config{}),
		"gateway":  serveGatewayWith(t, gateway.Config{}, "http://"+freeport.Address(t)),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, c := etcdClientOf(t, refusing, good)
			const puts = 6
			for range puts {
				if _, err := c.Put(ctx, name, "v"); err != nil {
					t.Fatal(err)
				}
			}
			if r, err := c.Get(ctx, name); err != nil || r.Kvs[0].Version != puts {
				t.Errorf("after %d puts: %v, %v", puts, r, err)
			}
		})
	}

	// The client takes every transaction for a write.
	t.Run("response budget", func(t *testing.T) {
		_, loader := etcdClientOf(t, good)
		ctx, c := etcdClientOf(t, serve(t, memberWithoutRoom{node}, httpapi.Config{}), good)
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
		expectStatus(t, "a delete without room for its response", failed, "Unavailable etcdserver: the request may have been applied")
	})

	t.Run("removed, over HTTP", func(t *testing.T) {
		address := serve(t, removed, httpapi.Config{})
		for _, r := range [][3]string{{"PUT", "/v2/keys/a", ""}, {"POST", "/v3/kv/put", `{"key":"YQ=="}`}, {"PUT", "/v3/keys/a", "v"}} {
			if resp, body := request(t, address, r[0], r[1], r[2]); resp.StatusCode != http.StatusServiceUnavailable || resp.Header.Get("Retry-After") == "" {
				t.Errorf("%s: %s, %v, %s", r[1], resp.Status, resp.Header, body)
			}
		}
	})
}

// memberWithoutRoom has no memory for the response to a transaction.
type memberWithoutRoom struct{ *cluster.Node }

func (m memberWithoutRoom) Flat() (flatapi.Space, error) {
	space, err := m.Node.Flat()
	return spaceWithoutRoom{space}, err
}

type spaceWithoutRoom struct{ flatapi.Space }

func (s spaceWithoutRoom) Txn(ctx context.Context, r *pb.TxnRequest, _ flatapi.Reserve) (*pb.TxnResponse, error) {
	return s.Space.Txn(ctx, r, func(int) error { return budget.ErrExhausted })
}

// etcdClientOf returns etcd's Go client, and a context for its calls.
func etcdClientOf(t *testing.T, endpoints ...string) (context.Context, *clientv3.Client) {
	t.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(func() { cancel(); _ = c.Close() })
	return ctx, c
}
