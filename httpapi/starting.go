package httpapi

import (
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// retryStarting is the Retry-After of a member that is starting, in seconds.
const retryStarting = "1"

// NewStartingServer returns a Server for a member that has not started yet. Until Start it serves
// /livez and /metrics. Every other request gets 503 with the reason set by Waiting, so clients try
// another member and operators see why.
func NewStartingServer(c Config) *Server {
	s := newServer(c)
	s.Waiting("the member is about to start")
	s.setHandler(http.HandlerFunc(s.answerStarting))
	return s
}

// Waiting sets the reason that is reported to clients until Start.
func (s *Server) Waiting(what string) { s.waiting.Store(&what) }

// answerStarting serves all requests until Start.
func (s *Server) answerStarting(w http.ResponseWriter, r *http.Request) {
	path := routePath(r.URL.Path)
	if path == "/livez" {
		httpserver.Live(w, r)
		return
	}
	if path == "/metrics" {
		s.config.Observer.ServeMetrics(w, r)
		return
	}
	h := w.Header()
	h[headerRetryAfter] = []string{retryStarting}
	cause := "the member has not started yet: " + *s.waiting.Load()
	if path == "/readyz" {
		httpserver.WriteProbe(w, r, httpserver.Check{Name: "started", Failure: cause})
		return
	}
	if path == keysPrefix && httpserver.AcceptsEventStream(r) {
		httpserver.CORS(s.config.CORS).Allow(h, r)
		httpserver.RetryEventStream(w, cause)
		return
	}
	body := appendError(nil, &store.Error{Code: store.CodeRaftInternal, Cause: cause})
	if path == "/health" { // health checks written for etcd expect this field
		body = append([]byte(`{"health":"false",`), body[1:]...)
	}
	h[headerContentLength] = []string{strconv.Itoa(len(body))}
	h[headerContentType] = jsonType
	w.WriteHeader(http.StatusServiceUnavailable)
	writeBody(w, body)
}
