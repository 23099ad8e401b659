package httpapi

import (
	"net/http"

	"github.com/go-chi/chi/v5"

	"github.com/witan-kv/witan/httpapi/apidocs"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/v3compat"
)

// routes returns the table of paths. A path that is not in it is answered with
// 404, OPTIONS with 200 on any path (contract §4.9).
func (s *Server) routes() http.Handler {
	r := chi.NewRouter()
	r.Use(s.recoverPanic)
	r.Use(httpserver.Hosts(s.config.Hosts).Allow, s.allowOrigins, s.bodies.Receive, answerOptions, routeByPath)
	r.Use(s.limiter.Concurrency)
	r.Use(s.auditRequests, s.authorize, s.limitRate) // a route is for root only unless access.go has a rule for it
	r.NotFound(http.NotFound)

	// The key space: /v2/keys and everything below, see routePath.
	r.With(httpserver.Allow("HEAD", "GET", "PUT", "POST", "DELETE")).HandleFunc(keysPrefix, s.handleKeys)

	r.With(httpserver.Allow("POST")).HandleFunc("/v2/batch", s.handleBatch)         // ours
	r.With(httpserver.Allow("GET")).HandleFunc(historyPrefix+"/*", s.handleHistory) // ours

	members := r.With(httpserver.Allow("GET", "POST", "DELETE", "PUT"))
	members.HandleFunc(membersPrefix, s.handleMembers)
	members.HandleFunc(membersPrefix+"/*", s.handleMembers)
	r.With(httpserver.Allow("GET", "HEAD")).HandleFunc("/v2/machines", s.handleMachines)

	get := r.With(httpserver.Allow("GET"))
	get.HandleFunc("/v2/stats/store", s.handleStoreStats)
	get.HandleFunc("/v2/stats/self", s.handleSelfStats)
	get.HandleFunc("/v2/stats/leader", s.handleLeaderStats)
	get.HandleFunc("/v2/stats/groups", s.handleGroupStats) // ours

	get.HandleFunc("/v2/events", s.handleEvents) // ours
	get.HandleFunc(searchPath, s.handleSearch)   // ours

	get.HandleFunc("/v2/backup", s.handleBackup) // ours

	s.routeAuth(r)
	if s.config.Pprof {
		get.HandleFunc("/debug/pprof/*", handleProfile)
	}

	get.HandleFunc("/openapi.yaml", s.handleDocument)     // ours
	get.HandleFunc("/openapi.json", s.handleDocumentJSON) // ours

	// For people who are new here, or came with a client of etcd's v3 API (all ours).
	get.HandleFunc("/", handleIndex)
	get.HandleFunc("/docs", redirectToDocs)
	get.HandleFunc("/docs/", apidocs.Serve)
	get.HandleFunc("/docs/{file}", apidocs.Serve)
	for _, v3 := range []string{"/v3/*", "/v3beta/*", "/v3alpha/*"} {
		r.With(httpserver.Allow("GET", "POST")).HandleFunc(v3, v3compat.ServeJSONHint)
	}

	get.HandleFunc("/version", s.handleVersion)
	get.HandleFunc("/health", s.handleHealth)
	get.HandleFunc("/livez", httpserver.Live) // ours
	get.HandleFunc("/readyz", s.handleReady)  // ours

	get.HandleFunc("/metrics", s.config.Observer.ServeMetrics)
	r.With(httpserver.Allow("PUT")).HandleFunc("/config/local/log", s.config.Observer.ServeLogLevel)
	return r
}

// routeByPath makes chi look only at the decoded, cleaned path. Methods are
// Allow's business: chi has no answer with an Allow header for a method it has
// never heard of.
func routeByPath(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		route := chi.RouteContext(r.Context())
		route.RoutePath = routePath(r.URL.Path)
		route.RouteMethod = http.MethodGet
		next.ServeHTTP(w, r)
	})
}
