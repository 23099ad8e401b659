package httpserver

import (
	"net/http"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// rejectionTime is how long a server rejects requests before it closes.
const rejectionTime = 500 * time.Millisecond

// Drainer moves clients away from a server before it closes. A client whose
// connection is closed under a write cannot know whether the write was done, so
// no client should be sending by then. The zero Drainer is ready to use, and
// safe for concurrent use.
type Drainer struct {
	draining, rejecting atomic.Bool
}

// Drain returns when the server may be closed. It has two phases:
//
//  1. For delay, readiness is false, so that load balancers choose other
//     servers. Requests are served, and each response ends its connection.
//  2. For half a second, requests get 503 with Retry-After, which tells clients
//     that do not look at readiness to send them to another server.
func (d *Drainer) Drain(delay time.Duration) {
	d.draining.Store(true)
	time.Sleep(delay)
	d.rejecting.Store(true)
	time.Sleep(rejectionTime)
}

// Draining reports whether Drain has been called.
func (d *Drainer) Draining() bool { return d.draining.Load() }

// Admit reports whether a request may be served. If not, it has written the response.
func (d *Drainer) Admit(w http.ResponseWriter, r *http.Request) bool {
	if !d.draining.Load() {
		return true
	}
	w.Header().Set("Connection", "close")
	if !d.rejecting.Load() || route.Of(r).Exempt {
		return true
	}
	if AcceptsEventStream(r) {
		RetryEventStream(w, "the server is shutting down")
		return false
	}
	reply.Reject(w, r, apierror.New(apierror.Unavailable, "the server is shutting down and has done nothing; send the request to another one").Retry(time.Second))
	return false
}
