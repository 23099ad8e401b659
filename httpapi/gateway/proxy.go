package gateway

import (
	"errors"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// The sizes of the buffers through which responses are copied. A watch holds its buffer for as long as it waits.
const (
	copyBytes      = 32 << 10
	watchCopyBytes = 4 << 10
)

// newProxy returns a reverse proxy. BenchmarkForward compares its cost with that of a minimal
// hand-written proxy.
func (g *Gateway) newProxy(bufferBytes int) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{
		Rewrite:        g.rewrite,
		Transport:      g.forwarder,
		ModifyResponse: g.modifyResponse,
		ErrorHandler:   g.handleError,
		ErrorLog:       httpserver.ErrorLog(g.log, zerolog.DebugLevel),
		BufferPool:     &bufferPool{size: bufferBytes},
	}
}

// rewrite prepares a request for a member. It removes hop-by-hop headers and extends
// X-Forwarded-For and Via.
func (g *Gateway) rewrite(p *httputil.ProxyRequest) {
	// ReverseProxy drops query parameters that it cannot parse, but members accept some of them.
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
	h.Add("Via", "1.1 "+g.name) // stops members from taking the gateway's certificate for the client's
	// The members' --cors need not list the origin. "*" covers the posts of the v3 API too, unless they have
	// a password, which a browser adds by itself.
	_, _, basic := p.In.BasicAuth()
	if httpserver.CORS(g.config.CORS).AllowsWrite(p.In) || slices.Contains(g.config.CORS, "*") && route.Of(p.In).V3 && !basic {
		h.Del("Origin")
		h.Del("Sec-Fetch-Site")
	} else if slices.Contains(g.config.CORS, "*") {
		h.Set(route.HeaderPageAllowed, "true") // only the member knows whether auth is enabled
	}
	if !route.Of(p.In).Streams || !strings.EqualFold(h.Get("Upgrade"), "websocket") {
		h.Del("Connection")
		h.Del("Upgrade")
	}
	// Members use no trailers, and the gateway has asked for the body. An idempotency key makes net/http
	// retry a write, so it is passed on only where members read it.
	for _, name := range []string{"Te", "Expect", "X-Idempotency-Key"} {
		h.Del(name)
	}
	if !route.Repeatable(p.In) {
		h.Del(route.HeaderIdempotencyKey)
	}
	keyParticipant(p.Out)
}

// modifyResponse removes the response headers that the gateway has already set itself.
func (g *Gateway) modifyResponse(resp *http.Response) error {
	if resp.Request.Header[httpserver.HeaderRequestID] != nil {
		delete(resp.Header, httpserver.HeaderRequestID)
	}
	if len(g.config.CORS) > 0 {
		httpserver.RemoveCORS(resp.Header)
	}
	return nil
}

// handleError responds to a request that could not be forwarded.
func (g *Gateway) handleError(w http.ResponseWriter, r *http.Request, err error) {
	var unreachable *unreachableError
	var unknown *unknownOutcomeError
	switch {
	case httpserver.AcceptsEventStream(r):
		httpserver.RetryEventStream(w, err.Error())
	case errors.Is(err, errNoEndpoints):
		reply.Reject(w, r, apierror.New(apierror.Unavailable, err.Error()))
	case errors.As(err, &unreachable), errors.As(err, &unknown), errors.Is(err, errWaitBroken):
		reply.Reject(w, r, apierror.New(apierror.Unreachable, err.Error()))
	case g.closing.Err() != nil:
		reply.Reject(w, r, apierror.New(apierror.Unavailable, "proxy: the gateway is shutting down"))
	case r.Context().Err() != nil:
		panic(http.ErrAbortHandler) // the client is gone
	default:
		g.log.Error().Err(err).Str("method", r.Method).Str("path", r.URL.Path).Msg("a request was not forwarded")
		reply.Reject(w, r, apierror.New(apierror.Unreachable, "proxy: the request cannot be forwarded"))
	}
}

// bufferPool pools the buffers through which responses are copied.
type bufferPool struct {
	size int
	pool sync.Pool
}

// Get implements httputil.BufferPool.
func (b *bufferPool) Get() []byte {
	if p, ok := b.pool.Get().(*[]byte); ok {
		return *p
	}
	return make([]byte, b.size)
}

// Put implements httputil.BufferPool.
func (b *bufferPool) Put(p []byte) { b.pool.Put(&p) }

// clientWriter applies a timeout to each write to the client.
type clientWriter struct {
	http.ResponseWriter
	timeout time.Duration
}

func (w clientWriter) Write(p []byte) (int, error) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(w.timeout)) // unsupported without a connection
	return w.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController flush.
func (w clientWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
