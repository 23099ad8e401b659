package httpapi_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/watch"
)

// countedWatches counts the watches that reach a member.
type countedWatches struct {
	*member
	calls atomic.Int64
}

func (c *countedWatches) Watch(ctx context.Context, req watch.Request) (*watch.Watcher, cluster.Answer, error) {
	if !req.Own {
		c.calls.Add(1)
	}
	return c.member.Watch(ctx, req)
}

// A watch that is rejected reaches the member, the metrics and the audit log once, wherever it is served.
func TestRejectedWatchIsServedOnce(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit.log")
	trail, err := audit.Open(file, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	m := &countedWatches{member: newMember(t)}
	m.fail(cluster.ErrTimeout)
	address := apitest.Serve(t, m, httpapi.Config{Audit: trail, Admission: admission.Limits{Rate: 1000}})
	for _, target := range []string{"/v2/keys/a?wait=true", "/v2/keys/a?wait=true&timeout=1h"} {
		if resp, body := apitest.Request(t, address, "GET", target, ""); resp.StatusCode != http.StatusInternalServerError {
			t.Errorf("%s: %s %s", target, resp.Status, body)
		}
	}
	apitest.ExpectMetric(t, address, `witan_http_requests_total{code="500",method="WATCH",route="/v2/keys"} 2`)
	trail.Close()
	entries, err := os.ReadFile(file)
	if lines := bytes.Count(entries, []byte("\n")); lines != 2 || m.calls.Load() != 2 {
		t.Errorf("%d calls, %d audit entries, %v; want 2 of each", m.calls.Load(), lines, err)
	}
}

const (
	memberList = "/etcdserverpb.Cluster/MemberList"
	alarms     = "/etcdserverpb.Maintenance/Alarm"
	kvPut      = "/etcdserverpb.KV/Put"
)

// call makes a gRPC call with an empty message, and returns its status code and message.
func call(t *testing.T, address, method string) string {
	t.Helper()
	transport := simtest.Transport(t, simtest.NetworkOf(t))
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	resp, err := (&http.Client{Transport: transport}).Post("http://"+address+method, "application/grpc", bytes.NewReader(make([]byte, 5)))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if _, err := io.Copy(io.Discard, resp.Body); err != nil {
		t.Fatal(err)
	}
	text, _ := url.PathUnescape(resp.Header.Get("Grpc-Message"))
	return resp.Header.Get("Grpc-Status") + resp.Trailer.Get("Grpc-Status") + " " + text
}

func expectCall(t *testing.T, address, method, want string) {
	t.Helper()
	if got := call(t, address, method); !strings.HasPrefix(got, want) {
		t.Errorf("%s: got %q, want %q", method, got, want)
	}
}

// Until its cluster has the v3 API, a member serves the calls that need no keys, also behind a gateway.
func TestCallsWithoutV3Keys(t *testing.T) {
	t.Parallel()
	for _, d := range memberAndGateway(t, 0) {
		expectCall(t, d.address, memberList, "0 ")
		expectCall(t, d.address, alarms, "0 ")
		expectCall(t, d.address, kvPut, "14 etcdserver: the v3 API is not served yet")
	}
}

// Calls are rejected in gRPC's shape.
func TestCallsAreRejected(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := httpapi.NewStartingServer(httpapi.Config{Admission: admission.Limits{InFlight: 1, Rate: 2}})
		address := apitest.Run(t, s)
		expectCall(t, address, memberList, "14 the member has not started yet")

		s.Start(newMember(t))
		expectCall(t, address, "/etcdserverpb.Maintenance/Status", "0 ")
		poll.Until(t, "the rate is exceeded", func() bool {
			return strings.HasPrefix(call(t, address, memberList), "14 address "+clientIP(t)+" sends too many requests")
		})
		expectCall(t, address, "/grpc.health.v1.Health/Check", "0 ")
	})
}
