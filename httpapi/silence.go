package httpapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// An etcd that is starting does not respond. So programs that were written for it, such as Patroni and APISIX, leave a
// member after a time-out or a broken connection, and take any response for the word of the cluster. This file
// makes a starting member look dead to them, on etcd's routes.

const (
	// ordinaryStart is for how long after the port opens requests wait for the start. Later they are dropped at once.
	ordinaryStart = 10 * time.Second
	// terminalWait is how long curl waits for the start before it is told the reason. A script with a
	// shorter time-out meets silence, as with etcd.
	terminalWait = 5 * time.Second
)

// agentOf returns the first product in the User-Agent of r, without its version.
func agentOf(r *http.Request) string {
	name, _, _ := strings.Cut(r.UserAgent(), "/")
	return name
}

// takesRejection reports whether the caller is known to show a 503, or to go to another member after it.
// witanctl and the Go clients of all releases, and of etcd, have net/http's User-Agent. A gateway adds Via.
func takesRejection(r *http.Request) bool {
	agent := agentOf(r)
	return agent == "Go-http-client" || agent == "Mozilla" || strings.HasPrefix(agent, "witan") ||
		r.Header["Via"] != nil || httpserver.AcceptsEventStream(r)
}

// keepSilent holds a request, and serves it if the member starts in time. Otherwise it closes the connection,
// unless a person is likely to read the reason.
func (s *Server) keepSilent(w http.ResponseWriter, r *http.Request) {
	wait := ordinaryStart - time.Since(s.created)
	// A proxy passes a 503 on, but tries another member after a closed connection.
	atTerminal := (agentOf(r) == "curl" || agentOf(r) == "Wget") && r.Header["X-Forwarded-For"] == nil
	if atTerminal {
		wait = terminalWait
	}
	var hold http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case s.awaitStart(r, wait):
			s.router.Load().chainOf(r).ServeHTTP(w, r)
		case atTerminal:
			s.rejectStarting(w, r)
		default:
			panic(http.ErrAbortHandler)
		}
	})
	if r.ContentLength > 0 {
		hold = s.bodies.Receive(hold) // the end of a connection arrives behind the body
	}
	hold.ServeHTTP(w, r)
}

// awaitStart reports whether the member has started in time. It gives up when the client leaves, whose write
// must not land after those that it then sends to other members.
func (s *Server) awaitStart(r *http.Request, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer clientconn.OnDisconnect(r, cancel)()
	select {
	case <-s.started:
		return true
	case <-s.closing.Done():
	case <-ctx.Done():
	}
	return false
}
