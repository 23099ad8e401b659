package admin

import (
	"net/http"

	"github.com/go-playground/validator/v10"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/api/apidocs"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/v2key"
)

// New returns a Server for b. It warns if auth is enabled but open to everybody.
func New(b Backend, c Config) *Server {
	s := &Server{backend: b, config: c, validator: validator.New()}
	users, _ := b.LocalAuth()
	s.warnOfOpenGuest(users)
	return s
}

// Handlers returns the handlers for the rows of route.Table that this package serves.
func (s *Server) Handlers() route.Handlers {
	users, roles := s.authList(listUsers), s.authList(listRoles)
	all := route.Handlers{
		route.Members:        s.handleMembers,
		route.Members + "/*": s.handleMembers,
		"/v2/machines":       s.handleMachines,

		"/v2/auth/enable":  s.authResource(s.showEnabled, s.enableAuth, s.disableAuth),
		"/v2/auth/unified": s.authResource(s.showUnified, s.setUnified(v3auth.OpUnify), s.setUnified(v3auth.OpSeparate)),
		"/v2/auth/whoami":  s.authResource(s.showCaller, nil, nil),
		"/v2/auth/users":   users,
		"/v2/auth/users/*": collection(users, s.authResource(s.showUser, s.putUser, s.deleteUser)),
		"/v2/auth/roles":   roles,
		"/v2/auth/roles/*": collection(roles, s.authResource(s.showRole, s.putRole, s.deleteRole)),

		"/v2/stats/store":  s.handleStoreStats,
		"/v2/stats/self":   s.handleSelfStats,
		"/v2/stats/leader": s.handleLeaderStats,
		"/v2/stats/groups": s.handleGroupStats,
		"/v2/backup":       s.handleBackup,

		"/version": s.handleVersion,
		"/health":  s.handleHealth,
		"/readyz":  s.handleReady,

		route.ReadyCheck: s.handleReady,

		"/":             s.handleIndex,
		"/openapi.yaml": handleDocument,
		"/openapi.json": handleDocumentJSON,
		"/docs":         redirectToDocs,
		"/docs/":        apidocs.Serve,
		"/docs/{file}":  apidocs.Serve,

		"/openapi-app.json": handleAppDocument,
	}
	for pattern, h := range all {
		all[pattern] = withoutDots(h)
	}
	if s.config.Pprof {
		all["/debug/pprof/*"] = handleProfile
	}
	return all
}

// withoutDots rejects a write whose path has a dot segment. The router resolves those, so deleting the user
// "../enable" would disable authentication.
func withoutDots(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		writes := r.Method != http.MethodGet && r.Method != http.MethodHead
		if writes && v2key.CheckWrite(r.URL.Path) != nil {
			reply.Message(w, http.StatusBadRequest, `the path has the segment "." or "..", so the request would change something else; name that directly`)
			return
		}
		next(w, r)
	}
}
