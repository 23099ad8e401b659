package monitortest

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestLogsAndReadiness(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--shutdown-delay", "1h")
	g := binaries.StartGateway(t, m, "--shutdown-delay", "1h", "--access-log")

	resp := begin(t, "GET", m.URL+"/v2/keys/quiet?wait=true", "", "X-Request-Id: mine")
	if id := resp.Header.Get("X-Request-Id"); id != "mine" {
		t.Errorf("a parked watch has the id %q", id)
	}
	for _, server := range []*binaries.Member{m, g} {
		begin(t, "PUT", server.URL+"/config/local/log", `{"Level":"DEBUG"}`)
		awaitLog(t, server, "the log level was changed")
	}
	ids := begin(t, "PUT", g.URL+"/v2/keys/a?value=canary", "").Header.Values("X-Request-Id")
	if len(ids) != 1 {
		t.Fatalf("ids through a gateway: %q", ids)
	}
	for _, server := range []*binaries.Member{m, g} {
		awaitLog(t, server, `"requestId":"`+ids[0]+`","method":"PUT","path":"/v2/keys/a"`)
		if log := server.Log(); strings.Contains(log, "canary") || strings.Contains(log, "/quiet") {
			t.Errorf("%s logs a value, or a request from before the change of level", server.Name)
		}
		server.Signal(syscall.SIGTERM)
		binaries.Eventually(t, server.Name+" is not ready", func() bool { return strings.Contains(get(server.URL+"/readyz"), "is shutting down") })
		if resp := begin(t, "PUT", server.URL+"/v2/keys/a?value=2", ""); resp.StatusCode != http.StatusOK || !resp.Close {
			t.Errorf("a write during the delay of %s: %s, connection closed: %v", server.Name, resp.Status, resp.Close)
		}
	}
}

// span is what the test reads of OTLP's JSON.
type span struct{ TraceID, SpanID, ParentSpanID, Name string }

// collector receives OTLP over HTTP.
type collector struct {
	mu    sync.Mutex
	spans []span
	raw   string
}

func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var export struct {
		ResourceSpans []struct{ ScopeSpans []struct{ Spans []span } }
	}
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path != "/v1/traces" || r.Header.Get("Content-Type") != "application/json" || json.Unmarshal(body, &export) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.spans = append(c.spans, export.ResourceSpans[0].ScopeSpans[0].Spans...)
	c.raw += string(body)
}

func (c *collector) received() ([]span, string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.spans, c.raw
}

func TestTraces(t *testing.T) {
	t.Setenv("OTEL_BSP_SCHEDULE_DELAY", "20")
	var c collector
	server := httptest.NewServer(&c)
	defer server.Close()
	flags := []string{"--trace-endpoint", server.URL, "--trace-sample-ratio", "0"}
	m := binaries.Start(t, flags...)
	g := binaries.StartGateway(t, m, flags...)

	const trace, root = "000102030405060708090a0b0c0d0e0f", "1112131415161718"
	const sampled = "Traceparent: 00-" + trace + "-" + root + "-01"
	begin(t, "PUT", g.URL+"/v2/keys/a?value=canary", "") // not sampled
	begin(t, "PUT", g.URL+"/v2/keys/a?value=2&prevValue=1", "", sampled)
	parent := root
	for _, name := range []string{"PUT /v2/keys", "PUT /v2/keys", "propose"} { // gateway, member, raft
		binaries.Eventually(t, "a span "+name+" below "+parent, func() bool {
			spans, _ := c.received()
			i := slices.IndexFunc(spans, func(s span) bool { return s.TraceID == trace && s.ParentSpanID == parent && s.Name == name })
			if i >= 0 {
				parent = spans[i].SpanID
			}
			return i >= 0
		})
	}
	const status = `{"key":"http.response.status_code","value":{"intValue":"412"}}`
	if spans, raw := c.received(); len(spans) != 3 || !strings.Contains(raw, status) || strings.Contains(raw, "canary") {
		t.Errorf("want three spans, with the status and without values: %s", raw)
	}

	server.Close()
	if resp := begin(t, "GET", m.URL+"/v2/keys/a", "", sampled); resp.StatusCode != http.StatusOK {
		t.Errorf("without a collector: %s", resp.Status)
	}
	awaitLog(t, m, "traces cannot be sent")
}
