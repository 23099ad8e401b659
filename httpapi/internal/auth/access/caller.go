package access

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// Caller is the authenticated sender of a request. It holds no permissions: they are looked up at
// each use, because they can change while a request waits.
type Caller struct {
	v2auth.Caller
	guard *Guard
	v3    v3Login // in place of Caller, while only v3 has auth enabled
	slash bool    // the request names its one key with a trailing slash
}

// Name returns the verified user of either API, or "".
func (c *Caller) Name() string { return cmp.Or(c.User, c.v3.user) }

// endsKeyWithSlash reports whether r is for /v2/keys/KEY/.
func endsKeyWithSlash(r *http.Request) bool {
	key, ok := route.KeyPath(r.URL.Path)
	return ok && strings.HasSuffix(key, "/")
}

// Grant is what one request may do. etcd matches patterns against the path as it is written,
// so "/app/*" covers the key /app itself if it is written "/app/" (docs/internals/v2-contract.md §4.8).
type Grant struct {
	v2auth.Grant
	slash  bool
	fromV3 bool // it stands for ranges, so v2's allowances for a trailing slash and for a POST do not apply

	caller *Caller // nil if the keys are refused
	tables tables  // empty without a caller
}

// V3 returns what the caller of a v2 route may do with v3's keys. That is nothing unless the cluster is unified.
// With auth in both APIs, a user of v2 is nobody in v3.
func (g Grant) V3() v3auth.Grant {
	switch c, t := g.caller, g.tables; {
	case c == nil || !t.unified():
		return v3auth.Grant{}
	case t.v3.Enabled:
		return c.v3.rightsUnder(t.v3).Grant
	case c.guard.v2GuardsV3(t):
		grant, _ := c.guard.v3GrantOf(t.v2, c.Caller)
		return grant
	}
	return v3auth.RootGrant() // no auth, or --unprotected-api=v3
}

// Appends reports whether a key with a new name may be created in the directory k.
func (g Grant) Appends(k store.Key) bool {
	writes := g.Writes(k)
	return writes.Below || writes.Node && !g.fromV3
}

// Reads returns what may be read at and below k.
func (g Grant) Reads(k store.Key) v2auth.Coverage { return g.widen(g.Grant.Reads(k)) }

// Writes returns what may be written at and below k.
func (g Grant) Writes(k store.Key) v2auth.Coverage { return g.widen(g.Grant.Writes(k)) }

func (g Grant) widen(c v2auth.Coverage) v2auth.Coverage {
	c.Node = c.Node || c.Below && g.slash
	return c
}

// callerKey is the context key of a *Caller. Requests of guests may have none.
type callerKey struct{}

// UserOf returns the verified user of a request that has passed Guard.Authorize. It is "" for
// guests, on public routes, and while auth is disabled.
func UserOf(ctx context.Context) string {
	if c, ok := ctx.Value(callerKey{}).(*Caller); ok {
		return c.Name()
	}
	return ""
}

// CallerOf returns the caller of a request, which is the guest if it has no user.
func (g *Guard) CallerOf(ctx context.Context) *Caller {
	if c, ok := ctx.Value(callerKey{}).(*Caller); ok {
		return c
	}
	return g.guest
}

// WithCaller returns a context for work that goes on for c after the handler of its request has returned.
func WithCaller(ctx context.Context, c *Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// Grant returns the caller's current permissions on v2's keys, or why those are denied to everybody.
func (c *Caller) Grant(ctx context.Context) (Grant, error) {
	t, err := c.guard.currentTables(ctx)
	if err != nil {
		return Grant{}, err
	}
	if c.guard.locks(t) {
		return Grant{}, v2KeysLocked()
	}
	return c.grantUnder(t), nil
}

// LocalGrant is Grant without waiting. It may be out of date, so it tells that permissions have
// changed, and nothing may be granted from it.
func (c *Caller) LocalGrant() Grant {
	t, _ := c.guard.localTables()
	return c.grantUnder(t)
}

// LastKnownGrant returns what a user may do by this member's copy of the table, which is out of date
// if the member is cut off. "" is the guest. It is for DNS, which must respond without a quorum.
// The name is the operator's word, so it counts in the tables of both APIs, as that of a certificate does.
func (g *Guard) LastKnownGrant(user string) Grant {
	return (&Caller{Caller: v2auth.Caller{User: user}, v3: v3Login{user: user, certificate: true}, guard: g}).LocalGrant()
}

// grantUnder is the one place that decides which table rules v2's keys.
func (c *Caller) grantUnder(t tables) Grant {
	switch {
	case c.guard.locks(t):
		return Grant{}
	case !c.guard.v3GuardsV2(t):
		return Grant{Grant: t.v2.Grant(c.Caller), slash: c.slash, caller: c, tables: t}
	}
	g := Grant{fromV3: true, caller: c, tables: t}
	if c.Name() == "" {
		g.Grant, _ = c.guard.guestGrant(t.v3)
	} else if c.v3.rightsUnder(t.v3).NoKeys == nil {
		g.Grant = c.guard.v2GrantOf(t.v3, c.v3.user)
	}
	return g
}

// Check implements watch.Guard.
func (c *Caller) Check(scope store.Scope) watch.Access {
	t, current := c.guard.localTables()
	reads := c.grantUnder(t).Reads(scope.Key)
	switch {
	case !MayRead(reads, scope.Recursive):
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
func (g *Guard) authenticate(r *http.Request, table *v2auth.Table) (v2auth.Caller, error) {
	header := r.Header["Authorization"]
	if len(header) == 0 || len(header) == 1 && header[0] == "" {
		name := g.CertificateUser(r)
		if _, ok := table.Users[name]; !ok {
			return v2auth.Caller{}, nil
		}
		return v2auth.Caller{User: name}, nil
	}
	name, secret, ok := r.BasicAuth()
	if !ok || len(header) > 1 {
		g.logRejectedLogin(r, "", password.ErrWrong)
		return v2auth.Caller{}, password.ErrWrong
	}
	hash := table.Users[name].Hash
	if err := g.CheckPassword(r, name, secret, hash); err != nil {
		return v2auth.Caller{}, err
	}
	// name shares its memory with the password, which must not be retained.
	return v2auth.Caller{User: strings.Clone(name), Hash: hash}, nil
}

// CheckPassword is password.Checker.Check for the sender of r, with the log line and the audit entry of a
// failure. hash is "" if there is no such user.
func (g *Guard) CheckPassword(r *http.Request, user, secret, hash string) error {
	err := g.config.Passwords.Check(r.Context(), password.Attempt{
		User: user, Password: secret, Hash: hash, RemoteAddr: r.RemoteAddr, ForwardedFor: forwardedFor(r),
	})
	if err != nil {
		if hash == "" {
			user = "" // an unknown name may be a password that was typed in the wrong place
		}
		RecordOf(r.Context()).setClaimedUser(user)
		g.logRejectedLogin(r, user, err)
	}
	return err
}

// CertificateUser returns the common name of the client's own verified certificate, if such a name counts
// as a user, or "". The certificate of a proxy is not that of its clients, so a forwarded request has none.
func (g *Guard) CertificateUser(r *http.Request) string {
	if !g.config.CertUsers || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 || isForwarded(r) {
		return ""
	}
	return r.TLS.VerifiedChains[0][0].Subject.CommonName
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

// AddressOf returns the IP address of r's sender, or "CLIENT via PROXY". Anybody can claim to be a proxy, so the address
// of the connection is never left out.
func AddressOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil { // a Unix socket
		host = r.RemoteAddr
	}
	if client := forwardedFor(r); client != "" && net.ParseIP(client) != nil {
		return client + " via " + host
	}
	return host
}

// MayRead reports whether a read or a watch may begin. Whether a read returns a
// file or a directory is not known yet.
func MayRead(reads v2auth.Coverage, recursive bool) bool {
	return reads.Below || reads.Node && !recursive
}
