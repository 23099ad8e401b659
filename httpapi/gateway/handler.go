package gateway

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/store"
)

// handler returns the root handler. It serves the gateway's own routes and forwards all others.
func (g *Gateway) handler() http.Handler {
	onlyGet := httpserver.Allow(http.MethodGet)
	own := map[string]http.Handler{
		"/v2/config/local/proxy": onlyGet(http.HandlerFunc(g.showEndpoints)),
		"/livez":                 onlyGet(http.HandlerFunc(httpserver.Live)),
		"/readyz":                onlyGet(http.HandlerFunc(g.showReady)),
		"/metrics":               onlyGet(http.HandlerFunc(g.config.Observer.ServeMetrics)),
		"/config/local/log":      httpserver.Allow(http.MethodPut)(httpserver.RefuseUnsupported(http.HandlerFunc(g.setLogLevel))),
	}
	limiter := admission.New(g.config.Admission, func() int { return 0 }) // a gateway parks no watches
	forward := limiter.Concurrency(http.HandlerFunc(g.forward))
	received := g.bodies.Receive(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case len(g.config.CORS) > 0 && r.Method == http.MethodOptions:
			w.WriteHeader(http.StatusOK)
		case own[r.URL.Path] != nil:
			own[r.URL.Path].ServeHTTP(w, r)
		case g.config.ReadOnly && r.Method != http.MethodGet && r.Method != http.MethodHead:
			httpserver.WriteError(w, http.StatusNotImplemented, &store.Error{
				Code: store.CodeInvalidField, Cause: "this gateway is for reading only (--proxy readonly): send a " + r.Method + " to a member",
			})
		case limiter.AllowRate(w, r, ""): // only members can verify a user
			forward.ServeHTTP(w, r)
		}
	}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		httpserver.CORS(g.config.CORS).Allow(w.Header(), r)
		if g.drainer.Admit(w, r) {
			received.ServeHTTP(w, r)
		}
	})
}

// forward passes a request to the members. Its body is already in memory, so it can be sent again
// and a slow client does not occupy a member.
func (g *Gateway) forward(w http.ResponseWriter, r *http.Request) {
	if slices.ContainsFunc(r.Header["Via"], func(via string) bool { return strings.Contains(via, g.name) }) {
		refuse(w, http.StatusLoopDetected, "proxy: this request has come back to where it was: "+
			"a member tells the gateway's address as its own; correct its --advertise-client-urls")
		return
	}
	if httpserver.IsWatch(r) {
		observe.SetMethod(w, observe.Watch)
		g.watchers.Add(1)
		defer g.watchers.Add(-1)
	}
	ctx, done := g.upstreamContext(r)
	defer done()
	out := r.WithContext(ctx)
	body := httpserver.RetainBody(r) // the transport may still read it when the member has answered
	out.ContentLength, out.TransferEncoding = int64(len(body)), nil
	if len(body) > 0 {
		out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	}
	g.proxy.ServeHTTP(clientWriter{w, g.config.Limits.WriteTimeout}, out)
}

// upstreamContext returns the context for forwarding r. It does not end with r's
// context, which net/http also cancels for a client that has only half-closed its
// connection and still waits for the response. The price: when a client really leaves,
// its request runs on until the member responds.
//
// A watch may never get an event, so it ends halfCloseGrace after r's context, or when
// the gateway closes.
func (g *Gateway) upstreamContext(r *http.Request) (ctx context.Context, done func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	if !httpserver.IsWatch(r) {
		stop := context.AfterFunc(g.base, cancel)
		return ctx, func() { stop(); cancel() }
	}
	stop := context.AfterFunc(g.closing, cancel)
	left := context.AfterFunc(r.Context(), func() { time.AfterFunc(halfCloseGrace, cancel) })
	return ctx, func() { stop(); left(); cancel() }
}

// halfCloseGrace is how long a watch continues after its client has closed its side. A client that
// still reads gets the header and past events in that time.
const halfCloseGrace = time.Second

// refuse responds with error code 300, like a member whose cluster is unavailable, so
// that clients retry.
func refuse(w http.ResponseWriter, status int, cause string) {
	httpserver.WriteError(w, status, &store.Error{Code: store.CodeRaftInternal, Cause: cause})
}
