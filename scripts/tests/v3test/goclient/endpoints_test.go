package goclient

import (
	"io"
	"net/http"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/endpoints"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

func TestEndpointsAreInstances(t *testing.T) {
	servers.NeedWitan(t)
	ctx, c := single(t)
	list := func() string {
		req := must(http.NewRequestWithContext(ctx, http.MethodGet, c.Endpoints()[0]+"/v2/services/web", nil))(t)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		return string(must(io.ReadAll(resp.Body))(t))
	}
	lease := must(c.Grant(ctx, 600))(t).ID
	endpoint := endpoints.Endpoint{Addr: "10.0.0.5:8080", Metadata: map[string]any{"weight": 3, "zone": "eu"}}
	if err := must(endpoints.NewManager(c, "/services/web"))(t).AddEndpoint(ctx, "/services/web/a", endpoint, clientv3.WithLease(lease)); err != nil {
		t.Fatal(err)
	}
	const want = `{"id":"a","address":"10.0.0.5:8080","host":"10.0.0.5","port":8080,"weight":3,"tags":[],"meta":{"zone":"eu"},"ttl":`
	if got := list(); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	must(c.Revoke(ctx, lease))(t)
	if got := list(); !strings.Contains(got, `"instances":[]`) {
		t.Errorf("after the lease's end: %s", got)
	}
}
