package admission

import (
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-chi/httprate"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// Limits are the bounds of one server. 0 means no bound.
type Limits struct {
	InFlight           int // requests being served, without watches
	InFlightPerAddress int // the same, per IP address
	Watches            int // open watches; a third more is in reserve for clients that hold few
	Rate               int // requests per second of one user, or without a user of one IP address

	// While Watches is bounded, one client's watches get only a share of these two. They are enforced elsewhere.
	Connections   int // open connections
	WatchKeyBytes int // the memory that the long keys of watches can get

	// Memory rejects watches, gRPC connections and bursts of requests before the process runs out of memory. It may be nil.
	Memory *MemoryGuard
}

// Limiter applies Limits. It is safe for concurrent use.
type Limiter struct {
	limits   Limits
	rate     *httprate.RateLimiter
	shares   shares
	inFlight *inFlight
	backups  atomic.Int64 // backups and snapshots that are being served
}

// New returns a Limiter.
func New(limits Limits) *Limiter {
	l := &Limiter{
		limits: limits, inFlight: newInFlight(limits),
		shares: shares{guard: limits.Memory, byConnection: map[string]tally{}, byAddress: map[string]tally{}, grpcByAddress: map[string]int{}},
		rate:   httprate.NewRateLimiter(limits.Rate, time.Second, httprate.WithResponseHeaders(httprate.ResponseHeaders{})),
	}
	if limits.Watches > 0 {
		l.shares.limit = tally{keyBytes: limits.WatchKeyBytes, connections: limits.Connections}
		l.shares.size = l.shares.limit
		for _, p := range []pool{watches, streams, keepAlives} {
			l.shares.limit[p] = limits.Watches
			l.shares.size[p] = withReserve(limits.Watches)
		}
	}
	return l
}

// Concurrency is middleware that limits requests in flight and watches. It must run after
// httpserver.Receiver, so that slow uploads do not count against the limit.
func (l *Limiter) Concurrency(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if rt := route.Of(r); !rt.Exempt {
			c := requestClaim(r, rt)
			if rejected := l.admit(r.RemoteAddr, c); rejected != nil {
				reject(w, r, rejected)
				return
			}
			defer l.release(r.RemoteAddr, c)
		}
		next.ServeHTTP(w, r)
	})
}

// requestClaim returns the claim of r. A request that ends by itself holds nothing of the pools. An example is a lease
// renewal whose body has arrived.
func requestClaim(r *http.Request, rt *route.Route) claim {
	if !httpserver.IsWatch(r) {
		payload := len(r.URL.RawQuery) + httpserver.UncountedBody(r)
		return claim{load: load{requests: 1, bytes: requestBytes + copies*payload, connections: 1}}
	}
	c := claimOf(rt.Call)
	if c.holds[watches] > 0 && r.Header.Get(headerFallback) == "poll" {
		c.holds[optionalStreams] = 1
	}
	return c
}

// admit counts a request, as one in flight if it holds nothing. Unless it rejects, release must follow.
func (l *Limiter) admit(remote string, c claim) *apierror.Error {
	if c.holds != (tally{}) {
		return l.shares.take(remote, tally{}, c)
	}
	return l.inFlight.enter(hostOf(remote), c.load)
}

func (l *Limiter) release(remote string, c claim) {
	if c.holds != (tally{}) {
		l.shares.count(remote, c.holds, -1)
	} else {
		l.inFlight.leave(hostOf(remote), c.load)
	}
}

// AllowRate counts a request of user, whose identity has been verified, or of
// its address if user is "". If it reports false, it has responded.
func (l *Limiter) AllowRate(w http.ResponseWriter, r *http.Request, user string) bool {
	if l.limits.Rate == 0 || route.Of(r).Exempt || route.Of(r).Console {
		return true
	}
	who := "user " + user
	if user == "" {
		who = "address " + hostOf(r.RemoteAddr)
	}
	if !l.rate.OnLimit(w, r, who) {
		return true
	}
	reject(w, r, exceeded(apierror.TooManyRequests, who+tooFast, l.limits.Rate))
	return false
}

const (
	tooFast        = " sends too many requests per second: --max-request-rate"
	tooManyWatches = "too many watches are open: --max-watches"
)

func exceeds(n, limit int) bool { return limit > 0 && n > limit }

// hostOf returns the client's IP address without the port. X-Forwarded-For is ignored: anybody can send it.
func hostOf(remote string) string {
	if i := strings.LastIndexByte(remote, ':'); i > strings.LastIndexByte(remote, ']') {
		return remote[:i]
	}
	return remote
}

func reject(w http.ResponseWriter, r *http.Request, e *apierror.Error) {
	if e.Disconnect {
		w.Header().Set("Connection", "close")
	}
	if httpserver.IsWatch(r) && httpserver.AcceptsEventStream(r) {
		httpserver.RetryEventStream(w, e.Cause)
		return
	}
	reply.Reject(w, r, e)
}

func exceeded(kind apierror.Kind, reason string, limit int) *apierror.Error {
	return apierror.Newf(kind, "%s is %d; nothing was done, send the request again later", reason, limit).Retry(time.Second)
}
