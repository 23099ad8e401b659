package schematest

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"
)

// These tests show that the proxy can fail a run. They need neither Schemathesis nor a member.

// exchange sends one request through a new proxy to a mock member.
func exchange(t *testing.T, request string, member http.HandlerFunc, limit time.Duration) *proxy {
	t.Helper()
	server := httptest.NewServer(member)
	defer server.Close()
	p := newProxy(server.URL)
	p.hangLimit = limit
	method, target, _ := strings.Cut(request, " ")
	p.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), method, target, nil))
	return p
}

func TestProxyChecksResponses(t *testing.T) {
	const noLeader = `{"code":2,"message":"election: no leader"}`
	for _, tt := range []struct {
		name, request string
		status        int
		body, want    string
	}{
		{"as described", "POST /v3/kv/range", 200, `{}`, ""},
		{"a status that only default describes", "POST /v3/kv/range", 418, `{}`, "lacks this status"},
		{"an unknown field", "POST /v3/kv/range", 200, `{"colour":1}`, `"colour"`},
		{"a described 500", "GET /v2/keys/a", 500, `{"errorCode":300,"message":"","index":0}`, "internal server error"},
		{"etcd's 500", "POST /v3/election/leader", 500, noLeader, ""},
		{"etcd's 500 from another operation", "POST /v3/kv/range", 500, noLeader, "internal server error"},
		{"another 500", "POST /v3/election/leader", 500, `{"code":2,"message":"panic"}`, "internal server error"},
	} {
		p := exchange(t, tt.request, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(tt.status)
			_, _ = io.WriteString(w, tt.body)
		}, hangLimit)
		if (len(p.findings) == 0) != (tt.want == "") || !strings.Contains(fmt.Sprint(p.findings), tt.want) {
			t.Errorf("%s: found %v, want %q", tt.name, p.findings, tt.want)
		}
	}
}

func TestProxyTellsHangsFromWaits(t *testing.T) {
	for request, isHang := range map[string]bool{
		"GET /v2/keys/a":                        true,
		"GET /v2/keys/a?wait=false":             true,
		"GET /v2/keys/a?wait=true&timeout=20ms": true,
		"GET /v2/keys/a?wait=true&timeout=1h":   false,
		"GET /v2/keys/a?wait=true":              false,
	} {
		p := exchange(t, request, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, time.Millisecond)
		if (len(p.findings) > 0) != isHang {
			t.Errorf("%s: found %v, want a hang = %v", request, p.findings, isHang)
		}
	}
}

func TestProxyBlocksLeftOutOperations(t *testing.T) {
	for _, request := range []string{"PUT /v2/auth/enable", "POST /v3beta/auth%2Fenable"} {
		exchange(t, request, func(http.ResponseWriter, *http.Request) { t.Errorf("%s was forwarded", request) }, hangLimit)
	}
}

func TestShortfalls(t *testing.T) {
	p := newProxy("")
	p.checked = map[string]int{"getKey": 1, "setKey": 1}
	p.succeeded = map[string]int{"getKey": 1}
	got := p.shortfalls([]string{"getKey", "setKey", "deleteKey"})
	want := []string{
		"deleteKey was never reached",
		"only 33% of the operations succeeded; these never did: [setKey deleteKey]",
		fmt.Sprintf("only 2 responses were checked, want at least %d", minResponses),
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExceptionsNameOperations(t *testing.T) {
	known := operations(t)
	for _, id := range slices.Concat(slices.Collect(maps.Keys(leftOut)), aliases) {
		if known[id] == nil {
			t.Errorf("the document has no operation %s", id)
		}
	}
}

func TestDocumentDescribesEtcdFailures(t *testing.T) {
	known := operations(t)
	for id, messages := range etcdFailures {
		for _, message := range messages {
			if !strings.Contains(known[id].Description, message) {
				t.Errorf("the description of %s lacks the error %q", id, message)
			}
		}
	}
}
