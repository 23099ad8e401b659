package gateway

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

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

// showEndpoints lists the members that requests go to, the first one first.
func (g *Gateway) showEndpoints(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(struct { // a client that is gone is of no interest
		Endpoints []string `json:"endpoints"`
	}{texts(g.line.candidates())})
}

// showReady says whether clients should be sent here, and if not, why.
func (g *Gateway) showReady(w http.ResponseWriter, r *http.Request) {
	httpserver.WriteProbe(w, r,
		httpserver.Require("shutdown", !g.drainer.Draining() && g.closing.Err() == nil, "the gateway is shutting down"),
		httpserver.Require("members", !g.line.empty(), "no member is known yet"),
	)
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
	ctx, done := g.outlive(r)
	defer done()
	out := r.WithContext(ctx)
	body := httpserver.Keep(r) // the transport may still read it when the member has answered
	out.ContentLength, out.TransferEncoding = int64(len(body)), nil
	if len(body) > 0 {
		out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	}
	g.proxy.ServeHTTP(clientWriter{w, g.config.Limits.WriteTimeout}, out)
}

// outlive returns a context that does not end with r's. net/http ends that one
// when it reads the end of what the client sends, and a client that has nothing
// more to ask may well wait for its answer, as it may at a member. One that is
// really gone is noticed when the answer is written.
//
// A watch may have none for years, so it ends soon after its client's last word,
// and when the gateway closes.
func (g *Gateway) outlive(r *http.Request) (ctx context.Context, done func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	if !httpserver.IsWatch(r) {
		stop := context.AfterFunc(g.base, cancel)
		return ctx, func() { stop(); cancel() }
	}
	stop := context.AfterFunc(g.closing, cancel)
	left := context.AfterFunc(r.Context(), func() { time.AfterFunc(lastWord, cancel) })
	return ctx, func() { stop(); left(); cancel() }
}

// lastWord is what a watch has left to answer a client that sends no more: with
// its head, and with what has happened already.
const lastWord = time.Second

// newProxy returns what carries requests and answers back and forth. That
// httputil does all the rest was measured beside the least that can be written
// by hand, see BenchmarkForward.
func (g *Gateway) newProxy() *httputil.ReverseProxy {
	return &httputil.ReverseProxy{
		Rewrite:        g.rewrite,
		Transport:      &forwarder{line: g.line, inflight: g.inflight, transport: g.transport, failed: g.lookSoon, log: g.log},
		ModifyResponse: g.modify,
		ErrorHandler:   g.explain,
		ErrorLog:       httpserver.ErrorLog(g.log, zerolog.DebugLevel),
		BufferPool:     &buffers{},
	}
}

// rewrite makes of what a client has sent what a member gets: the same, but
// for what concerns the connection, and with where it has been.
func (g *Gateway) rewrite(p *httputil.ProxyRequest) {
	// Members read queries that the standard library would not.
	p.Out.URL.RawQuery = p.In.URL.RawQuery
	h := p.Out.Header
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
		if values := p.In.Header[name]; len(values) > 0 {
			h[name] = slices.Clone(values)
		}
	}
	if client, _, err := net.SplitHostPort(p.In.RemoteAddr); err == nil {
		h.Set("X-Forwarded-For", strings.Join(append(h["X-Forwarded-For"], client), ", "))
	}
	h.Add("Via", "1.1 "+g.name)                           // by this, members do not take the gateway's certificate for the client's
	if httpserver.CORS(g.config.CORS).AllowsWrite(p.In) { // the members need not know the origin
		h.Del("Origin")
		h.Del("Sec-Fetch-Site")
	}
	// Members switch no protocols and send no trailers, the body is at hand, and
	// net/http sends again what has these keys, which mean nothing to members.
	for _, name := range []string{"Connection", "Te", "Upgrade", "Expect", "Idempotency-Key", "X-Idempotency-Key"} {
		h.Del(name)
	}
}

// modify looks at an answer before the client gets it.
func (g *Gateway) modify(resp *http.Response) error {
	if resp.Request.Header[httpserver.HeaderRequestID] != nil {
		delete(resp.Header, httpserver.HeaderRequestID) // the gateway has set it already
	}
	if len(g.config.CORS) > 0 {
		httpserver.RemoveCORS(resp.Header) // ours are there already
	}
	return nil
}

// explain answers a request that no member has answered.
func (g *Gateway) explain(w http.ResponseWriter, r *http.Request, err error) {
	var nobody *unansweredError
	var lost *lostError
	switch {
	case httpserver.AcceptsEventStream(r):
		httpserver.RetryEventStream(w, err.Error())
	case errors.Is(err, errNobody):
		refuse(w, http.StatusServiceUnavailable, err.Error())
	case errors.As(err, &nobody), errors.As(err, &lost):
		refuse(w, http.StatusBadGateway, err.Error())
	case g.closing.Err() != nil:
		refuse(w, http.StatusServiceUnavailable, "proxy: the gateway is shutting down")
	case r.Context().Err() != nil:
		panic(http.ErrAbortHandler) // the client is gone
	default:
		g.log.Error().Err(err).Str("method", r.Method).Str("path", r.URL.Path).Msg("a request was not forwarded")
		refuse(w, http.StatusBadGateway, "proxy: the request cannot be forwarded")
	}
}

// refuse answers as a member does when its cluster cannot do what is asked, so
// that clients try elsewhere, or again.
func refuse(w http.ResponseWriter, status int, cause string) {
	httpserver.WriteError(w, status, &store.Error{Code: store.CodeRaftInternal, Cause: cause})
}

// texts returns URLs as they are written.
func texts(urls []url.URL) []string {
	all := make([]string, len(urls))
	for i, u := range urls {
		all[i] = u.String()
	}
	return all
}

// buffers lends out the space in which answers are copied.
type buffers struct{ pool sync.Pool }

// Get implements httputil.BufferPool.
func (b *buffers) Get() []byte {
	if p, ok := b.pool.Get().(*[]byte); ok {
		return *p
	}
	return make([]byte, 32<<10)
}

// Put implements httputil.BufferPool.
func (b *buffers) Put(p []byte) { b.pool.Put(&p) }
