package admission

import (
	"net/http"
	"strings"
	"sync"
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
	Watches            int // open watches
	Rate               int // requests per second of one user, or without a user of one IP address
}

// Limiter applies Limits. It is safe for concurrent use.
type Limiter struct {
	limits  Limits
	rate    *httprate.RateLimiter
	parked  func() int
	watches atomic.Int64 // watches whose handlers are running
	streams atomic.Int64 // v3 streams with many requests
	backups atomic.Int64 // backups and snapshots that are being served

	mu        sync.Mutex
	inFlight  int
	byAddress map[string]int // Invariant: no entry is 0.
}

// New returns a Limiter. parked returns the number of watches that are still open after their
// handlers have returned.
func New(limits Limits, parked func() int) *Limiter {
	return &Limiter{
		limits: limits, parked: parked, byAddress: map[string]int{},
		rate: httprate.NewRateLimiter(limits.Rate, time.Second, httprate.WithResponseHeaders(httprate.ResponseHeaders{})),
	}
}

// Concurrency is middleware that limits requests in flight and watches. It must run after
// httpserver.Receiver, so that slow uploads do not count against the limit.
func (l *Limiter) Concurrency(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch rt := route.Of(r); {
		case rt.Exempt:
		case rt.Call != "" && route.OfCall(rt.Call).Streams: // as in EnterCall
			defer l.streams.Add(-1)
			if exceeds(int(l.streams.Add(1)), l.limits.Watches) {
				reject(w, r, apierror.Unavailable, tooManyWatches, l.limits.Watches)
				return
			}
		case httpserver.IsWatch(r):
			defer l.watches.Add(-1)
			if exceeds(int(l.watches.Add(1))+l.parked(), l.limits.Watches) {
				reject(w, r, apierror.Unavailable, tooManyWatches, l.limits.Watches)
				return
			}
		default:
			address := addressOf(r)
			if reason, limit := l.enter(address); reason != "" {
				reject(w, r, apierror.Unavailable, reason, limit)
				return
			}
			defer l.leave(address)
		}
		next.ServeHTTP(w, r)
	})
}

// enter counts a request, or returns which limit it would exceed.
func (l *Limiter) enter(address string) (reason string, limit int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case exceeds(l.byAddress[address]+1, l.limits.InFlightPerAddress):
		return "too many requests of this address are in flight: --max-inflight-per-address", l.limits.InFlightPerAddress
	case exceeds(l.inFlight+1, l.limits.InFlight):
		return "too many requests are in flight: --max-inflight-requests", l.limits.InFlight
	}
	l.inFlight++
	l.byAddress[address]++
	return "", 0
}

func (l *Limiter) leave(address string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.inFlight--
	if n := l.byAddress[address]; n > 1 {
		l.byAddress[address] = n - 1
	} else {
		delete(l.byAddress, address)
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
		who = "address " + addressOf(r)
	}
	if !l.rate.OnLimit(w, r, who) {
		return true
	}
	reject(w, r, apierror.TooManyRequests, who+tooFast, l.limits.Rate)
	return false
}

const (
	tooFast        = " sends too many requests per second: --max-request-rate"
	tooManyWatches = "too many watches are open: --max-watches"
)

func exceeds(n, limit int) bool { return limit > 0 && n > limit }

// addressOf returns the client's IP address. X-Forwarded-For is ignored: anybody can send it.
func addressOf(r *http.Request) string {
	return r.RemoteAddr[:max(strings.LastIndexByte(r.RemoteAddr, ':'), 0)]
}

func reject(w http.ResponseWriter, r *http.Request, kind apierror.Kind, reason string, limit int) {
	e := exceeded(kind, reason, limit)
	if httpserver.IsWatch(r) && httpserver.AcceptsEventStream(r) {
		httpserver.RetryEventStream(w, e.Cause)
		return
	}
	reply.Reject(w, r, e)
}

func exceeded(kind apierror.Kind, reason string, limit int) *apierror.Error {
	return apierror.Newf(kind, "%s is %d; nothing was done, send the request again later", reason, limit).Retry(time.Second)
}
