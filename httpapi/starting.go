package httpapi

import (
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// retryStarting is how many seconds a client is told to wait for a member that starts.
const retryStarting = "1"

// NewStartingServer returns a Server for a member that has not started yet. Until
// Start it answers /livez and /metrics with 200 and everything else with 503, and says what the
// start waits for: clients go to another member, and people see why.
func NewStartingServer(c Config) *Server {
	s := newServer(c)
	s.Waiting("the member is about to start")
	s.setHandler(http.HandlerFunc(s.answerStarting))
	return s
}

// Waiting notes what the start waits for, for people.
func (s *Server) Waiting(what string) { s.waiting.Store(&what) }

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
	if path == "/health" { // what checks made for etcd look for
		body = append([]byte(`{"health":"false",`), body[1:]...)
	}
	h[headerContentLength] = []string{strconv.Itoa(len(body))}
	h[headerContentType] = jsonType
	w.WriteHeader(http.StatusServiceUnavailable)
	writeBody(w, body)
}
