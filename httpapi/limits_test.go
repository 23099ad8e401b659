package httpapi_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

func TestRequestsInFlight(t *testing.T) {
	g := &blockingMember{member: newMember(t), entered: make(chan struct{}), release: make(chan struct{})}
	s := httpapi.NewServer(g, httpapi.Config{Admission: admission.Limits{InFlight: 3, InFlightPerAddress: 2}})
	apitest.Run(t, s)
	ask := func(from, method, target, want string) {
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, target, nil)
		r.RemoteAddr = from
		s.Handler().ServeHTTP(w, r)
		rejected := w.Code == http.StatusServiceUnavailable && w.Header().Get("Retry-After") != ""
		if !strings.Contains(w.Body.String(), want) || rejected != strings.HasPrefix(want, "--") {
			t.Errorf("%s %s from %s: %d %s; want %s", method, target, from, w.Code, w.Body, want)
		}
	}
	var writes sync.WaitGroup
	hold := func(from string) {
		writes.Go(func() { ask(from, "PUT", "/v2/keys/a?value=1", `"set"`) })
		<-g.entered
	}
	set(g.member, "/old", "1")
	hold("[::1]:1")
	hold("[::1]:2")
	ask("[::1]:3", "GET", "/v2/keys", "--max-inflight-per-address is 2")
	hold("10.0.0.1:1")
	ask("10.0.0.2:1", "GET", "/v2/keys", "--max-inflight-requests is 3")
	ask("10.0.0.2:1", "GET", "/v2/search?q=a&wait=true", "--max-inflight-requests is 3")
	ask("[::1]:3", "GET", "/health", `"true"`)
	ask("[::1]:3", "GET", "/v2/keys/old?wait=true&waitIndex=4", `"set"`)
	close(g.release)
	writes.Wait()
	ask("[::1]:3", "GET", "/v2/keys", `"get"`)
}
