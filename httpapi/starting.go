package httpapi

import (
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/admin"
	"github.com/witan-kv/witan/httpapi/internal/api/console"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// startHold is how long a member that is starting lets all gRPC clients wait for its handshake. It covers an ordinary
// restart. Later Go's get a response, since a member that cannot start has to tell health checks and operators so.
const startHold = 2 * time.Second

// NewStartingServer returns a Server for a member that has not started yet. Until Start it serves
// /livez, /metrics, the console and the probes that need no quorum. Other requests get 503 with the reason
// set by Waiting, or no response if only that makes their client try another member.
func NewStartingServer(c Config) *Server {
	s := newServer(c)
	s.grpc.HoldHandshakes(startHold)
	s.Waiting("the member is about to start")
	s.router.Store(newRouter(s.ownHandlers(), func(rt *route.Route, _ string, h http.HandlerFunc) http.Handler {
		switch {
		case rt.Console && h == nil:
			return http.NotFoundHandler()
		case rt.Console:
			return c.Hosts.Allow(httpserver.Allow(http.MethodGet)(h))
		case rt.Starting == route.Served:
			return c.Hosts.Allow(h)
		case rt.Starting == route.Unhealthy || rt.Starting == route.NotReady:
			return c.Hosts.Allow(s.startingProbe(time.Now().Add(startHold)))
		}
		return http.HandlerFunc(s.serveStarting)
	}))
	return s
}

// startingProbe serves /health and /readyz until Start. A probe that would pass waits for the start until
// holdUntil, so that in an ordinary start a script that polls it does not go on too early.
func (s *Server) startingProbe(holdUntil time.Time) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !admin.NeedsNoQuorum(r) {
			s.rejectStarting(w, r)
			return
		}
		select {
		case <-s.started:
			s.router.Load().chainOf(r).ServeHTTP(w, r)
		case <-time.After(time.Until(holdUntil)):
			admin.ServeStarting(w, r, s.notStarted().Cause)
		case <-s.closing.Done():
			reply.Reject(w, r, s.notStarted())
		}
	}
}

// Waiting sets the reason that is reported to clients until Start.
func (s *Server) Waiting(what string) { s.waiting.Store(&what) }

// serveStarting handles a request that needs the cluster, before Start.
func (s *Server) serveStarting(w http.ResponseWriter, r *http.Request) {
	switch rt := route.Of(r); {
	case rt.Pattern == "/" && rt.Allows(r.Method) && !s.config.NoConsole && httpserver.Accepts(r, "text/html"):
		console.Welcome(w, true) // the page shows the reason
	case s.serveEarly(w, r):
	case rt.Starting == route.Silent && !takesRejection(r):
		s.keepSilent(w, r)
	default:
		s.rejectStarting(w, r)
	}
}

// rejectStarting tells a client why the member has not started, in the form that its route asks for.
func (s *Server) rejectStarting(w http.ResponseWriter, r *http.Request) {
	e := s.notStarted()
	reply.SetRetryAfter(w.Header(), time.Second)
	switch rt := route.Of(r); {
	case rt.Starting == route.NotReady:
		admin.ServeStarting(w, r, e.Cause)
	case (rt.Waits == route.Parked || rt.Waits == route.OrStreams || rt.Pattern == route.V3Keys) && httpserver.AcceptsEventStream(r):
		httpserver.CORS(s.config.CORS).Allow(w.Header(), r)
		httpserver.RetryEventStream(w, e.Cause)
	case rt.V3:
		reply.Reject(w, r, e)
	default: // without X-Etcd-Index: the member has none yet
		shown := reply.V2(e)
		body := shown.Append(nil)
		if rt.Starting == route.Unhealthy {
			body = append([]byte(`{"health":"false",`), body[1:]...)
		}
		reply.Document(w, shown.Status, body)
	}
}
