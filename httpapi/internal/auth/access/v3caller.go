package access

import (
	"context"
	"crypto/tls"
	"net/http"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
)

// This file finds out who makes a call of the v3 API. Every encoding gives the call a context with
// gRPC's metadata and peer.

// V3Caller is the sender of a call of the v3 API. Like Caller, it holds no permissions. It outlives
// the token that proved it, but not the password.
type V3Caller struct {
	guard *Guard
	v3Login
	v2 v2auth.Caller // in place of v3Login, while only v2 has auth enabled

	token     string // that proved v3Login, if one did
	forBackup bool   // its call has passed orOwnCopy, and so goes on while the member is cut off
}

// v3Login is a user of v3 as a request has proved it. The zero v3Login has shown no credentials.
type v3Login struct {
	user        string
	since       uint64 // v3auth.User.Since when the user proved to have the password
	hash        string // v3auth.User.Hash at that time
	certificate bool   // user is a common name, so since and hash do not count

	rejected error // why the credentials were not accepted
}

// loginOf returns the login of a user whose password or token table has accepted.
func loginOf(table *v3auth.Table, user string) v3Login {
	return v3Login{user: user, since: table.Users[user].Since, hash: table.Users[user].Hash}
}

// hasPassword reports whether u still has the password that c has proved, even if it was set again.
func (c *v3Login) hasPassword(u v3auth.User) bool {
	return u.Since == c.since || u.Hash != "" && u.Hash == c.hash
}

// AnyAuthEnabled reports whether either API has auth enabled, as far as this member knows.
func (g *Guard) AnyAuthEnabled() bool {
	t, _ := g.localTables()
	return !t.open()
}

// IdentifyV3 returns the sender of a call, and what it may do now. Bad credentials are no error: they
// give rights that say why they allow nothing. The error is that of a member without a quorum.
func (g *Guard) IdentifyV3(ctx context.Context) (V3Caller, V3Rights, error) {
	c := V3Caller{guard: g, forBackup: ctx.Value(ownCopyKey{}) != nil}
	t, err := g.currentTables(ctx)
	if err != nil {
		return c, V3Rights{}, err
	}
	if t.open() {
		return c, c.rightsUnder(t), nil
	}
	switch credential := credentialOf(ctx); {
	case credential == "":
		c.useCertificate(ctx, t)
	case t.v3.Enabled && !isBasic(credential):
		user, err := g.config.Tokens.Verify(t.v3, credential)
		c.v3Login = loginOf(t.v3, user)
		c.rejected = err
		if err == nil {
			c.token = credential
		}
	default:
		c.rejected = c.usePassword(ctx, t, credential)
		if t, err = g.currentTables(ctx); err != nil { // checking a password can block
			return c, V3Rights{}, err
		}
	}
	if g.config.Audit != nil && c.rejected == nil {
		RecordOf(ctx).SetUser(c.Name())
	}
	return c, c.rightsUnder(t), nil
}

// UseToken counts a later request of a stream as a use of the token with which the stream was opened, as etcd does.
// Otherwise, the token of a client that only renews a lease would expire, and its next call would fail.
// It does not revive an expired token.
func (c *V3Caller) UseToken() {
	if c.token == "" {
		return
	}
	t, _ := c.guard.localTables()
	_, _ = c.guard.config.Tokens.Verify(t.v3, c.token) // the stream goes on even if the token has expired
}

// Name returns the verified user of either API, or "".
func (c *V3Caller) Name() string {
	if c.user != "" {
		return c.user
	}
	return c.v2.User
}

// credentialOf returns the token of a call, or the whole of a Basic authorization, or "".
func credentialOf(ctx context.Context) string {
	for _, name := range [...]string{rpctypes.TokenFieldNameGRPC, rpctypes.TokenFieldNameSwagger} {
		if values := metadata.ValueFromIncomingContext(ctx, name); len(values) > 0 && values[0] != "" {
			return strings.TrimPrefix(values[0], "Bearer ")
		}
	}
	return ""
}

func isBasic(credential string) bool {
	const scheme = "Basic "
	return len(credential) >= len(scheme) && strings.EqualFold(credential[:len(scheme)], scheme)
}

// useCertificate takes the common name of the client's certificate for a user of the API that decides.
func (c *V3Caller) useCertificate(ctx context.Context, t tables) {
	if !c.guard.config.CertUsers {
		return
	}
	var r http.Request
	describe(ctx, &r)
	name := c.guard.CertificateUser(&r)
	if t.v3.Enabled {
		if _, ok := t.v3.Users[name]; ok {
			c.user, c.certificate = name, true
		} else if name != "" {
			c.rejected = rpctypes.ErrGRPCPermissionDenied
		}
	} else if _, ok := t.v2.Users[name]; ok {
		c.v2.User = name
	}
}

// TLSPeer is the AuthInfo of a peer whose connection may be encrypted.
type TLSPeer interface {
	// TLSState returns nil for a plain connection.
	TLSState() *tls.ConnectionState
}

// proxyHeaders are the headers by which a proxy shows itself, and their names as metadata.
var proxyHeaders = [...][2]string{{"Via", "via"}, {"Forwarded", "forwarded"}, {"X-Forwarded-For", "x-forwarded-for"}}

// describe fills in what r would say about the connection and the proxies of a call.
func describe(ctx context.Context, r *http.Request) {
	if p, ok := peer.FromContext(ctx); ok {
		if secure, ok := p.AuthInfo.(TLSPeer); ok {
			r.TLS = secure.TLSState()
		}
	}
	for _, names := range proxyHeaders {
		if values := metadata.ValueFromIncomingContext(ctx, names[1]); values != nil {
			if r.Header == nil {
				r.Header = http.Header{}
			}
			r.Header[names[0]] = values
		}
	}
}

// RequestOf describes the sender of a call as a request, for checks of passwords and for the log.
func RequestOf(ctx context.Context) *http.Request {
	var r http.Request
	describe(ctx, &r)
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		r.RemoteAddr = p.Addr.String()
	}
	return r.WithContext(ctx)
}

// LocalRights returns what c may do, without waiting. Nothing may be granted from it unless current is true.
func (c *V3Caller) LocalRights() (r V3Rights, current bool) {
	t, current := c.guard.localTables()
	return c.rightsUnder(t), current || c.forBackup && c.guard.CutOff()
}

// renewalPause is how often AwaitRights looks whether the member has renewed its lease on the tables.
const renewalPause = 50 * time.Millisecond

// AwaitRights returns what c may do now. Without a quorum it waits until there is one, or until ctx ends.
func (c *V3Caller) AwaitRights(ctx context.Context) (V3Rights, error) {
	for {
		if r, current := c.LocalRights(); current {
			return r, nil
		}
		select {
		case <-time.After(renewalPause):
		case <-ctx.Done():
			return V3Rights{}, ctx.Err()
		}
	}
}

// MayChange returns nil if c may change this very table of v3's users and roles. It is the argument
// allow of v3auth.Users.ChangeFlatAuth, which starts over if either table has changed.
func (c *V3Caller) MayChange(table *v3auth.Table) error {
	t, _ := c.guard.localTables()
	return c.rightsUnder(tables{t.v2, table}).NotRoot
}
