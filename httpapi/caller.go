package httpapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// caller is the authenticated sender of a request. It holds no permissions: they are looked up at
// each use, because they can change while a request waits.
type caller struct {
	auth.Caller
	users Users
	slash bool // the request names its one key with a trailing slash
}

// endsKeyWithSlash reports whether r is for /v2/keys/KEY/.
func endsKeyWithSlash(r *http.Request) bool {
	key, ok := httpserver.KeyPath(r.URL.Path)
	return ok && strings.HasSuffix(key, "/")
}

// requestGrant is what one request may do. etcd matches patterns against the path as it is written,
// so "/app/*" covers the key /app itself if it is written "/app/" (docs/internals/v2-contract.md §4.8).
type requestGrant struct {
	auth.Grant
	slash bool
}

func (g requestGrant) Reads(k store.Key) auth.Coverage  { return g.widen(g.Grant.Reads(k)) }
func (g requestGrant) Writes(k store.Key) auth.Coverage { return g.widen(g.Grant.Writes(k)) }

func (g requestGrant) widen(c auth.Coverage) auth.Coverage {
	c.Node = c.Node || c.Below && g.slash
	return c
}

// callerKey is the context key of a *caller. Requests of guests may have none.
type callerKey struct{}

// userOf returns the verified user of a request that has passed Server.authorize. It is "" for
// guests, on public routes, and while auth is disabled.
func userOf(ctx context.Context) string {
	if c, ok := ctx.Value(callerKey{}).(*caller); ok {
		return c.User
	}
	return ""
}

// callerOf returns the caller of a request, or guest if it has none.
func callerOf(ctx context.Context, guest *caller) *caller {
	if c, ok := ctx.Value(callerKey{}).(*caller); ok {
		return c
	}
	return guest
}

// grant returns the caller's current permissions.
func (c *caller) grant(ctx context.Context) (requestGrant, error) {
	table, err := c.users.Auth(ctx)
	if err != nil {
		return requestGrant{}, err
	}
	return c.grantUnder(table), nil
}

func (c *caller) grantUnder(table *auth.Table) requestGrant {
	return requestGrant{table.Grant(c.Caller), c.slash}
}

// Check implements watch.Guard.
func (c *caller) Check(scope store.Scope) watch.Access {
	table, current := c.users.LocalAuth()
	reads := c.grantUnder(table).Reads(scope.Key)
	switch {
	case !mayRead(reads, scope.Recursive):
		return watch.Denied
	case !current:
		return watch.Undecided
	case !reads.Node:
		return watch.AllowedBelow
	}
	return watch.Allowed
}

// authenticate identifies the sender of r. An Authorization header takes precedence over a
// certificate, and a wrong one never falls back to guest (docs/internals/v2-contract.md §4.8).
func (s *Server) authenticate(r *http.Request, table *auth.Table) (auth.Caller, error) {
	header := r.Header["Authorization"]
	if len(header) == 0 || len(header) == 1 && header[0] == "" {
		return s.certificateUser(r, table), nil
	}
	name, secret, ok := r.BasicAuth()
	if !ok || len(header) > 1 {
		return auth.Caller{}, password.ErrWrong
	}
	hash := table.Users[name].Hash
	err := s.passwords.Check(r.Context(), password.Attempt{
		User: name, Password: secret, Hash: hash, RemoteAddr: r.RemoteAddr, ForwardedFor: forwardedFor(r),
	})
	if err != nil {
		if hash != "" { // an unknown name may be a password that was typed in the wrong place
			auditOf(r.Context()).setClaimedUser(name)
		}
		return auth.Caller{}, err
	}
	// name shares its memory with the password, which must not be retained.
	return auth.Caller{User: strings.Clone(name), Hash: hash}, nil
}

// certificateUser returns the user named by the common name of the client's own
// verified certificate, if there is one. The certificate of a proxy is not that
// of its clients, so a forwarded request never has such a user.
func (s *Server) certificateUser(r *http.Request, table *auth.Table) auth.Caller {
	if !s.config.CertUsers || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 || isForwarded(r) {
		return auth.Caller{}
	}
	name := r.TLS.VerifiedChains[0][0].Subject.CommonName
	if _, ok := table.Users[name]; !ok {
		return auth.Caller{}
	}
	return auth.Caller{User: name}
}

// isForwarded reports whether r came through a proxy. A gateway always adds Via.
func isForwarded(r *http.Request) bool {
	return r.Header["Via"] != nil || r.Header["X-Forwarded-For"] != nil || r.Header["Forwarded"] != nil
}

// forwardedFor returns the client's address as reported by the nearest proxy, or "".
func forwardedFor(r *http.Request) string {
	values := r.Header["X-Forwarded-For"]
	if len(values) == 0 {
		return ""
	}
	last := values[len(values)-1]
	return strings.TrimSpace(last[strings.LastIndexByte(last, ',')+1:])
}
