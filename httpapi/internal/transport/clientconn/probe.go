package clientconn

import (
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// A machine that loses power closes no connection, and the listener's TCP keep-alive takes minutes to find that
// out. That will do for watchers. But a dead waiter would be granted a lock or a job, so its connection is
// probed more often while it waits.
const (
	probeAfter    = 10 * time.Second // of silence
	probeInterval = 3 * time.Second  // while probes get no answer
	maxSilence    = 25 * time.Second
)

// Grants reports whether a POST or a gRPC call to rt can wait for a lock, a leadership, a barrier or a job.
func Grants(rt *route.Route) bool {
	return rt.Waits == route.OnRequest || rt.Waits == route.OrStreams || rt.Waits == route.Always && !rt.Streams && !rt.StreamsResponses
}

// ProbeWaiters is middleware that calls ProbeWaiter.
func ProbeWaiters(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer ProbeWaiter(r)()
		next.ServeHTTP(w, r)
	})
}

// ProbeWaiter calls Probe if r, which is no gRPC call, may wait for a grant.
func ProbeWaiter(r *http.Request) (stop func()) {
	if r.Method == http.MethodPost && httpserver.IsWatch(r) && Grants(route.Of(r)) {
		return Probe(httpserver.ConnOf(r))
	}
	return func() {}
}

// Probe ends nc, as if its client had closed it, when the client's machine has been silent for maxSilence.
// The caller must call stop once. A wait that is shorter than probeAfter makes no system call.
func Probe(nc net.Conn) (stop func()) {
	probesMu.Lock()
	defer probesMu.Unlock()
	p := probes[nc]
	if p == nil {
		p = &probe{conn: nc}
		p.timer, probes[nc] = time.AfterFunc(probeAfter, p.check), p
	}
	p.waiters++
	return p.leave
}

var (
	probesMu sync.Mutex // guards probes and their fields
	probes   = map[net.Conn]*probe{}
)

// probe is the state of a connection that has waiters. With HTTP/2 there can be several.
type probe struct {
	conn    net.Conn
	waiters int
	timer   *time.Timer
	restore func(fd int) // nil until the socket's keep-alive is changed
}

// check measures the silence itself. The kernel's count of failed probes would not do: it sends none while
// data is unacknowledged, such as the response to another request of HTTP/2.
func (p *probe) check() {
	probesMu.Lock()
	defer probesMu.Unlock()
	if p.waiters == 0 {
		return
	}
	withSocket(p.conn, func(fd int) {
		silent, known := peerSilence(fd)
		switch {
		case !known:
			return
		case p.restore == nil:
			p.restore = hastenKeepAlive(fd)
			silent = min(silent, probeAfter) // the client gets its time to answer, even if this process was paused
		case silent >= maxSilence:
			shutDown(fd)
			return
		}
		p.timer.Reset(maxSilence - silent)
	})
}

func (p *probe) leave() {
	probesMu.Lock()
	defer probesMu.Unlock()
	if p.waiters--; p.waiters > 0 {
		return
	}
	delete(probes, p.conn)
	if p.timer.Stop(); p.restore != nil {
		withSocket(p.conn, p.restore)
	}
}
