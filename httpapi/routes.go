package httpapi

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/admin"
	"github.com/witan-kv/witan/httpapi/internal/api/console"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// This file composes the chain of each route from its row in route.Table.

// router has a chain for each route of HTTP/1 and each method. It does not change once it is built.
type router struct {
	handlers route.Handlers
	chains   [][len(methods)]http.Handler // by Route.Index, and position in methods
}

// methods are those that chains tell apart. The last stands for all others.
var methods = [...]string{http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete, http.MethodPatch, http.MethodHead, http.MethodOptions, ""}

// newRouter calls chain for each route of HTTP/1 and each method, with the route's handler or nil. It
// panics if a handler has no route.
func newRouter(handlers route.Handlers, chain func(rt *route.Route, method string, h http.HandlerFunc) http.Handler) *router {
	r := &router{handlers: handlers, chains: make([][len(methods)]http.Handler, len(route.Table))}
	unused := maps.Clone(handlers)
	for _, rt := range route.Table {
		if rt.Protocol != route.HTTP1 {
			continue
		}
		delete(unused, rt.Pattern)
		for i, method := range methods {
			r.chains[rt.Index][i] = chain(rt, method, handlers[rt.Pattern])
		}
	}
	for pattern := range unused {
		panic("httpapi: route.Table has no row for " + pattern)
	}
	return r
}

// chainOf returns the handler for r.
func (rr *router) chainOf(r *http.Request) http.Handler {
	i := slices.Index(methods[:], r.Method)
	if i < 0 {
		i = len(methods) - 1
	}
	return rr.chains[route.Of(r).Index][i]
}

// ownHandlers returns the handlers that need no cluster.
func (s *Server) ownHandlers() route.Handlers {
	handlers := route.Handlers{
		"/livez":            httpserver.Live,
		route.LiveCheck:     httpserver.Live,
		"/metrics":          s.config.Observer.ServeMetrics,
		"/config/local/log": s.config.Observer.ServeLogLevel,
	}
	if !s.config.NoConsole {
		maps.Copy(handlers, console.Handlers())
	}
	return handlers
}

// startedRouter returns the router of a member that has started, for the handlers of its APIs.
func (s *Server) startedRouter(guard *access.Guard, apis ...route.Handlers) *router {
	handlers := s.ownHandlers()
	for _, api := range apis {
		maps.Copy(handlers, api)
	}
	return newRouter(handlers, func(rt *route.Route, method string, h http.HandlerFunc) http.Handler {
		if h == nil {
			rt, h = route.NotFound, http.NotFound
		}
		return s.chain(guard, rt, method, h)
	})
}

// chain returns h behind the steps that a request passes. A step that the route, the method or the
// configuration does not need is left out. They are added from the last to the first:
//
//	host → CORS → body → challenge → requests in flight → audit → quorum → caller → meter → rate → dry run → headers → method → h
func (s *Server) chain(guard *access.Guard, rt *route.Route, method string, h http.Handler) http.Handler {
	need := rt.Write
	if method == http.MethodGet || method == http.MethodHead {
		need = rt.Read
	}
	if !rt.Allows(method) {
		h = httpserver.Allow(strings.Split(rt.Methods, ",")...)(h)
	}
	changes := method == http.MethodPut || method == http.MethodPost || method == http.MethodDelete || method == http.MethodPatch && rt.Allows(method)
	if !rt.Streams && changes {
		h = httpserver.RefuseUnsupported(h)
	}
	if needsDryRunGuard(rt, method) {
		h = rejectDryRun(rt, h)
	}
	h = guard.Authorize(need, s.meter.Requests(rt, method, s.limitRate(h)))
	if rt.Pattern == admin.BackupPath && rt.Allows(method) {
		h = admin.AwaitQuorum(guard, h)
	}
	h = guard.Audit(auditClass(rt, need), h)
	if !rt.Exempt {
		h = s.limiter.Concurrency(h)
	}
	h = guard.Challenge(h)
	if method == http.MethodOptions { // on any path (docs/internals/v2-contract.md §4.9)
		h = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusOK) })
	}
	if method == http.MethodPost && clientconn.Grants(rt) {
		h = clientconn.ProbeWaiters(h)
	}
	h = s.pauses.RejectAbandoned(h)
	if rt.Streams {
		h = clientconn.FullDuplex(h, s.bodies.Receive(h))
	} else {
		h = s.bodies.Receive(h)
	}
	return s.config.Hosts.Allow(s.allowOrigins(h))
}

// local returns a handler for the reads that a member sends to itself. They pass only the check of
// access, so that they are not counted, limited or audited as those of a client.
func (s *Server) local(guard *access.Guard) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer s.recoverPanic(w, r)
		rt := route.Of(r)
		h := s.router.Load().handlers[rt.Pattern]
		if h == nil {
			h = http.NotFound
		}
		guard.Authorize(rt.Read, h).ServeHTTP(w, r)
	})
}

// allowOrigins puts the CORS headers on every response, rejections included.
func (s *Server) allowOrigins(next http.Handler) http.Handler {
	if len(s.config.CORS) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		httpserver.CORS(s.config.CORS).Allow(w.Header(), r)
		next.ServeHTTP(w, r)
	})
}

// limitRate limits requests per second. It must run after Guard.Authorize, which identifies the user.
func (s *Server) limitRate(next http.Handler) http.Handler {
	if s.config.Admission.Rate == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.limiter.AllowRate(w, r, access.UserOf(r.Context())) {
			next.ServeHTTP(w, r)
		}
	})
}
