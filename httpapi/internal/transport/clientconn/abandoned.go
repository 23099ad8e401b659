package clientconn

import (
	"net"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// errAbandoned is read only by a client that has half-closed.
var errAbandoned = apierror.New(apierror.Unavailable,
	"the client closed its side of the connection while the server was paused; nothing was done, send the request again").Retry(time.Second)

// RejectAbandoned is middleware that rejects a write of HTTP/1 whose client has left during a pause. The body
// should have been read, since the end of a connection arrives behind it.
func (p *Pauses) RejectAbandoned(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if woke := p.recent(); woke != 0 && !route.OnlyReads(r) && p.abandoned(httpserver.ConnOf(r), woke) {
			w.Header().Set("Connection", "close") // the response would make a pipelined write look new
			reply.Reject(w, r, errAbandoned)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// abandoned reports whether the client on nc has waited since before woke, and has closed its side. TCP does not
// tell a half-close from a disconnect, so a client that has come since the pause never counts.
func (p *Pauses) abandoned(nc net.Conn, woke time.Duration) bool {
	closed, waited := false, time.Duration(0)
	withSocket(nc, func(fd int) { closed, waited = peerState(fd) })
	return closed && waited > time.Since(p.start)-woke+beatInterval // the margin is for noticing the end late
}
