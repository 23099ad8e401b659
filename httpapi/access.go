package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/go-chi/chi/v5"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/store"
)

// access is the class of callers that may use a route while auth is enabled.
type access uint8

const (
	rootOnly  access = iota // callers with the role root
	byKey                   // authBackend decides for each key
	anyCaller               // guests, and users with valid credentials
	public                  // everybody; credentials are not checked
)

// rule is the access to a route for GET and HEAD, and for all other methods.
type rule struct{ read, write access }

// rules maps route patterns to their rules. A route that is not listed is for root only.
var rules = map[string]rule{
	keysPrefix:      {byKey, byKey},
	"/v2/batch":     {byKey, byKey},
	"/v2/events":    {byKey, byKey},
	"/v2/history/*": {byKey, byKey},
	"/v2/search":    {byKey, byKey},

	"/v2/auth/whoami": {anyCaller, public},
	"/v2/auth/enable": {public, rootOnly},
	"/v2/members":     {public, rootOnly},
	"/v2/members/*":   {public, rootOnly},

	"/v2/machines":     {public, public},
	"/v2/stats/store":  {public, public},
	"/v2/stats/self":   {public, public},
	"/v2/stats/leader": {public, public},
	"/v2/stats/groups": {public, public},
	"/openapi.yaml":    {public, public},
	"/openapi.json":    {public, public},
	"/metrics":         {public, public},
	"/":                {public, public},
	"/docs":            {public, public},
	"/docs/":           {public, public},
	"/docs/{file}":     {public, public},
	"/v3/*":            {public, public},
	"/v3beta/*":        {public, public},
	"/v3alpha/*":       {public, public},
	"/version":         {public, public},
	"/health":          {public, public},
	"/livez":           {public, public},
	"/readyz":          {public, public},
}

// accessOf returns the access that r requires. r must have passed routeByPath.
func accessOf(r *http.Request) access {
	route := chi.RouteContext(r.Context())
	found, ok := rules[route.RoutePath]
	if !ok {
		pattern := route.Routes.Find(chi.NewRouteContext(), route.RouteMethod, route.RoutePath)
		if pattern == "" {
			return public // the response is 404
		}
		found = rules[pattern]
	}
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return found.read
	}
	return found.write
}

const insufficientCredentials = "Insufficient credentials" //nolint:gosec // a message, not a credential

// denied returns the error for a caller who lacks a permission.
func denied() *store.Error {
	return &store.Error{Code: store.CodeUnauthorized, Cause: insufficientCredentials}
}

var (
	errNotRoot       = errors.New("the role root is required")
	errForeignOrigin = errors.New("a page of another origin may not make changes while auth is enabled; name the origin in --cors to allow it")
)

// authorize is middleware that authenticates requests and enforces the rules.
func (s *Server) authorize(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if table, _ := s.backend.LocalAuth(); !table.Enabled {
			next.ServeHTTP(w, r)
			return
		}
		need := accessOf(r)
		c, err := s.admitCaller(r, need)
		if err != nil {
			s.logRefusedLogin(w, r, err)
			s.refuseCaller(w, r, need, err)
			return
		}
		if c != s.guest {
			// r is chi's own copy. Changing it in place saves an allocation.
			*r = *r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
		}
		next.ServeHTTP(w, r)
	})
}

// admitCaller returns the caller of r, or why r is refused.
func (s *Server) admitCaller(r *http.Request, need access) (*caller, error) {
	if need == public {
		return s.guest, nil
	}
	table, err := s.backend.Auth(r.Context())
	if err != nil || !table.Enabled {
		return s.guest, err
	}
	if httpserver.CORS(s.config.CORS).IsForeignWrite(r) {
		return nil, errForeignOrigin
	}
	who, err := s.authenticate(r, table)
	if err != nil {
		return nil, err
	}
	c := s.guest
	if slash := endsKeyWithSlash(r); who.User != "" || slash {
		c = &caller{Caller: who, users: s.guest.users, slash: slash}
		auditOf(r.Context()).setUser(who.User)
	}
	if need == rootOnly {
		grant, err := c.grant(r.Context()) // table may be stale: authenticate can block
		if err != nil {
			return nil, err
		}
		if !grant.IsRoot() {
			return nil, errNotRoot
		}
	}
	return c, nil
}

// refuseCaller responds with an error of admitCaller, in the format of the route's
// other errors (docs/internals/v2-contract.md §3).
func (s *Server) refuseCaller(w http.ResponseWriter, r *http.Request, need access, err error) {
	status, e := http.StatusUnauthorized, denied()
	switch {
	case errors.Is(err, password.ErrWrong), errors.Is(err, errNotRoot):
	case errors.Is(err, errForeignOrigin):
		status, e.Cause = http.StatusForbidden, err.Error()
	case errors.Is(err, password.ErrThrottled):
		status, e.Cause = http.StatusTooManyRequests, err.Error()
		w.Header()[headerRetryAfter] = retryAfter
	default:
		status, e = s.errorResponse(r, err)
	}
	if need != byKey {
		writeMessage(w, status, e.Cause)
		return
	}
	w.Header()[headerClusterID] = s.clusterID
	if status >= http.StatusTooManyRequests && httpserver.AcceptsEventStream(r) {
		httpserver.RetryEventStream(w, e.Cause)
		return
	}
	httpserver.WriteError(w, status, e)
}
