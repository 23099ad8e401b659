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

// handler returns what answers clients.
func (g *Gateway) handler() http.Handler {
	onlyGet := httpserver.Allow(http.MethodGet)
	own := map[string]http.Handler{
		"/v2/config/local/proxy": onlyGet(http.HandlerFunc(g.showEndpoints)),
		"/livez":                 onlyGet(http.HandlerFunc(httpserver.Live)),
		"/readyz":                onlyGet(http.HandlerFunc(g.showReady)),
		"/metrics":               onlyGet(http.HandlerFunc(g.config.Observer.ServeMetrics)),
		"/config/local/log":      httpserver.Allow(http.MethodPut)(http.HandlerFunc(g.setLogLevel)),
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

// forward hands a request to the members. Its body is here already, so that it
// can be sent again and a slow client does not keep a member busy.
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

// upstreamContext returns a context that does not end with r's. net/http ends that one
// when it reads the end of what the client sends, and a client that has nothing
// more to ask may well wait for its answer, as it may at a member. One that is
// really gone is noticed when the answer is written.
//
// A watch may have none for years, so it ends soon after its client's last word,
// and when the gateway closes.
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

// halfCloseGrace is what a watch has left to answer a client that sends no more: with
// its head, and with what has happened already.
const halfCloseGrace = time.Second

// refuse answers as a member does when its cluster cannot do what is asked, so
// that clients try elsewhere, or again.
func refuse(w http.ResponseWriter, status int, cause string) {
	httpserver.WriteError(w, status, &store.Error{Code: store.CodeRaftInternal, Cause: cause})
}
