package gateway

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/internal/apierror"
)

// handler returns the root handler. It serves the gateway's own routes and forwards all others.
func (g *Gateway) handler() http.Handler {
	own := g.ownRoutes()
	limited := g.limiter.Concurrency(clientconn.ProbeWaiters(http.HandlerFunc(g.forward)))
	serve := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var writes *apierror.Error
		if g.config.ReadOnly {
			writes = checkReadOnly(r)
		}
		switch {
		case len(g.config.CORS) > 0 && r.Method == http.MethodOptions:
			w.WriteHeader(http.StatusOK)
		case own[r.URL.Path] != nil:
			own[r.URL.Path].ServeHTTP(w, r)
		case isForConsole(r):
			g.serveConsole(w, r)
		case writes != nil:
			reply.Reject(w, r, writes)
		case g.limiter.AllowRate(w, r, ""): // only members can verify a user
			limited.ServeHTTP(w, r)
		}
	})
	whole := g.bodies.Receive(g.pauses.RejectAbandoned(serve))
	streams := clientconn.FullDuplex(serve, whole)
	return g.config.Hosts.Allow(g.admit(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if route.Of(r).Streams {
			streams.ServeHTTP(w, r)
		} else {
			whole.ServeHTTP(w, r)
		}
	})))
}

// ownRoutes returns the handlers of the rows of route.Table that a gateway does not forward.
func (g *Gateway) ownRoutes() map[string]http.Handler {
	own := map[string]http.Handler{
		"/v2/config/local/proxy": http.HandlerFunc(g.showEndpoints),
		"/livez":                 http.HandlerFunc(httpserver.Live),
		"/readyz":                http.HandlerFunc(g.showReady),
		"/metrics":               http.HandlerFunc(g.config.Observer.ServeMetrics),
		"/config/local/log":      httpserver.RefuseUnsupported(http.HandlerFunc(g.setLogLevel)),
	}
	for pattern, h := range own {
		own[pattern] = httpserver.Allow(strings.Split(route.Named(pattern).Methods, ",")...)(h)
	}
	// The other single checks are about a member, and are forwarded like /health.
	own["/livez/serving"], own["/livez/serializable_read"] = own["/livez"], own["/livez"]
	own["/readyz/shutdown"], own["/readyz/members"] = own["/readyz"], own["/readyz"]
	return own
}

// admit sets the CORS headers, and passes a request to next unless the drainer rejects it.
func (g *Gateway) admit(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		httpserver.CORS(g.config.CORS).Allow(w.Header(), r)
		if g.drainer.Admit(w, r) {
			next.ServeHTTP(w, r)
		}
	})
}

// forward passes a request to the members. Its body is already in memory, so it can be sent again
// and a slow client does not occupy a member. Only the requests of a JSON stream are passed on as they come.
func (g *Gateway) forward(w http.ResponseWriter, r *http.Request) {
	if g.isLoop(r.Header["Via"]) {
		reply.Reject(w, r, errLoop)
		return
	}
	proxy := g.proxy
	if httpserver.IsWatch(r) {
		proxy = g.watchProxy
		observe.SetMethod(w, observe.Watch)
		g.watchers.Add(1)
		defer g.watchers.Add(-1)
	}
	ctx, done := g.upstreamContext(r)
	defer done()
	out := r.WithContext(ctx)
	streams := route.Of(r).Streams
	if streams && r.ContentLength < 0 {
		out.Body = io.NopCloser(r.Body) // a member that cannot be reached must leave it to the next
	} else {
		body := httpserver.RetainBody(r) // the transport may still read it when the member has responded
		out.ContentLength, out.TransferEncoding = int64(len(body)), nil
		if len(body) > 0 {
			out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
		}
	}
	timeout, longest := g.config.Limits.WriteTimeout, int(g.bodies.Memory.Limit()/2)
	call := route.Of(r).Call != ""
	if route.Of(r).Backup {
		timeout *= route.BackupTimeouts
	} else if call && !streams {
		timeout, longest = timeout*wholeCallMiB, min(longest, wholeCallMiB<<20)
	}
	w = clientWriter{w, timeout}
	if call {
		lines := &lineWriter{ResponseWriter: w, share: g.bodies.Memory.Share(), longest: longest}
		defer lines.close()
		w = lines
	}
	proxy.ServeHTTP(w, out)
}

// upstreamContext returns the context for forwarding r. It does not end with r's
// context, which net/http also cancels for a client that has only half-closed its
// connection and still waits for the response. The price: when a client really leaves,
// its request runs on until the member responds.
//
// A watch may never get an event, so it ends halfCloseGrace after r's context, or when
// the gateway closes. A POST that waits ends at once, or a lock or a job would go to a client that has left.
func (g *Gateway) upstreamContext(r *http.Request) (ctx context.Context, done func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	if !httpserver.IsWatch(r) {
		stop := context.AfterFunc(g.base, cancel)
		return ctx, func() { stop(); cancel() }
	}
	stop := context.AfterFunc(g.closing, cancel)
	grace := halfCloseGrace
	if r.Method == http.MethodPost && route.Of(r).Once {
		grace = 0
	}
	left := context.AfterFunc(r.Context(), func() { time.AfterFunc(grace, cancel) })
	return ctx, func() { stop(); left(); cancel() }
}

// halfCloseGrace is how long a watch continues after its client has closed its side. A client that
// still reads gets the header and past events in that time.
const halfCloseGrace = time.Second
