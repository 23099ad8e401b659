package admin

import (
	"io"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// This file has the probes of a member that has not started, as one that restarts without a quorum. Those
// that ask for no quorum pass, as in etcd: a supervisor that killed the member would only delay the quorum.

// NeedsNoQuorum reports whether r is a probe that a member passes before it has started.
func NeedsNoQuorum(r *http.Request) bool {
	rt, query := route.Of(r), r.URL.Query()
	switch {
	case !rt.Allows(r.Method):
		return false
	case rt.Starting == route.Unhealthy:
		return query.Get("serializable") == "true"
	case rt.Pattern == route.ReadyCheck:
		return slices.Contains([]string{"shutdown", httpserver.SerializableRead, httpserver.DataCorruption}, httpserver.SingleCheck(r.URL.Path))
	}
	return rt.Starting == route.NotReady && (slices.Contains(query["exclude"], httpserver.LinearizableRead) || slices.Contains(query["exclude"], "started"))
}

// ServeStarting responds to /readyz and its checks, and to a request for /health that NeedsNoQuorum.
// reason says what the member waits for.
func ServeStarting(w http.ResponseWriter, r *http.Request, reason string) {
	waits := httpserver.Unless(false, reason)
	switch rt := route.Of(r); {
	case rt.Starting == route.Unhealthy:
		w.Header().Set(reply.HeaderContentType, "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, healthyBody)
	case rt.Pattern == route.ReadyCheck:
		c := readiness{shutdown: httpserver.Pass, corruption: httpserver.Pass, started: waits, leader: waits, quorum: waits, disk: waits, learner: waits}
		c.serve(w, r)
	default:
		httpserver.ServeProbe(w, r, httpserver.Check{Name: "started", Failure: waits, PartOf: httpserver.LinearizableRead})
	}
}
