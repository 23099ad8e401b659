package httpapi

import (
	"net/http"

	"github.com/go-chi/chi/v5"

	"github.com/witan-kv/witan/httpapi/apidocs"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/v3compat"
)

// routes returns the router with its middleware. An unknown path gets 404, and OPTIONS gets 200 on
// any path (docs/internals/v2-contract.md §4.9).
func (s *Server) routes() http.Handler {
	r := chi.NewRouter()
	r.Use(s.recoverPanic)
	r.Use(httpserver.Hosts(s.config.Hosts).Allow, s.allowOrigins, s.bodies.Receive, answerOptions, routeByPath)
	r.Use(s.limiter.Concurrency)
	r.Use(s.auditRequests, s.authorize, s.limitRate) // a route is for root only unless access.go has a rule for it
	r.Use(httpserver.RefuseUnsupported)
	r.NotFound(http.NotFound)

	get := r.With(httpserver.Allow("GET"))

	// etcd's v2 API. routePath maps every key to keysPrefix.
	r.With(httpserver.Allow("HEAD", "GET", "PUT", "POST", "DELETE")).HandleFunc(keysPrefix, s.handleKeys)
	members := r.With(httpserver.Allow("GET", "POST", "DELETE", "PUT"))
	members.HandleFunc(membersPrefix, s.handleMembers)
	members.HandleFunc(membersPrefix+"/*", s.handleMembers)
	r.With(httpserver.Allow("GET", "HEAD")).HandleFunc("/v2/machines", s.handleMachines)
	get.HandleFunc("/v2/stats/store", s.handleStoreStats)
	get.HandleFunc("/v2/stats/self", s.handleSelfStats)
	get.HandleFunc("/v2/stats/leader", s.handleLeaderStats)
	s.routeAuth(r)

	// Additions to v2.
	r.With(httpserver.Allow("POST")).HandleFunc("/v2/batch", s.handleBatch)
	get.HandleFunc(historyPrefix+"/*", s.handleHistory)
	get.HandleFunc("/v2/events", s.handleEvents)
	get.HandleFunc(searchPath, s.handleSearch)
	get.HandleFunc("/v2/backup", s.handleBackup)
	get.HandleFunc("/v2/stats/groups", s.handleGroupStats)

	// Documentation, and a hint for clients of etcd's v3 API. Not in etcd.
	get.HandleFunc("/openapi.yaml", s.handleDocument)
	get.HandleFunc("/openapi.json", s.handleDocumentJSON)
	get.HandleFunc("/", handleIndex)
	get.HandleFunc("/docs", redirectToDocs)
	get.HandleFunc("/docs/", apidocs.Serve)
	get.HandleFunc("/docs/{file}", apidocs.Serve)
	for _, v3 := range []string{"/v3/*", "/v3beta/*", "/v3alpha/*"} {
		r.With(httpserver.Allow("GET", "POST")).HandleFunc(v3, v3compat.ServeJSONHint)
	}

	// Monitoring and debugging.
	get.HandleFunc("/version", s.handleVersion)
	get.HandleFunc("/health", s.handleHealth)
	get.HandleFunc("/livez", httpserver.Live) // not in etcd
	get.HandleFunc("/readyz", s.handleReady)  // not in etcd
	get.HandleFunc("/metrics", s.config.Observer.ServeMetrics)
	r.With(httpserver.Allow("PUT")).HandleFunc("/config/local/log", s.config.Observer.ServeLogLevel)
	if s.config.Pprof {
		get.HandleFunc("/debug/pprof/*", handleProfile)
	}
	return r
}

// routeByPath is middleware that makes chi route by the decoded, cleaned path alone.
// httpserver.Allow checks the method, because chi sends no Allow header for an unknown method.
func routeByPath(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		route := chi.RouteContext(r.Context())
		route.RoutePath = routePath(r.URL.Path)
		route.RouteMethod = http.MethodGet
		next.ServeHTTP(w, r)
	})
}
