package access

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
)

// This file checks the passwords that come with calls of the v3 API.

var (
	errThrottled  = status.Error(codes.ResourceExhausted, password.ErrThrottled.Error())
	errNoPassword = status.Error(codes.Unknown, "auth: authentication failed, password was given for no password user")
)

// LogInV3 returns a token for a user's password, as the method Authenticate does.
func (g *Guard) LogInV3(ctx context.Context, name, secret string) (token string, _ error) {
	t, err := g.currentTables(ctx)
	switch {
	case err != nil:
		return "", err
	case !t.v3.Enabled:
		return g.logInV2(ctx, t, name, secret)
	}
	user, exists := t.v3.Users[name]
	if err := g.checkLogin(ctx, name, secret, user.Hash); err != nil {
		if exists && user.Hash == "" && errors.Is(err, rpctypes.ErrGRPCAuthFailed) {
			return "", errNoPassword
		}
		return "", err
	}
	RecordOf(ctx).SetUser(name)
	return g.config.Tokens.Issue(t.v3, name) // if the password has changed meanwhile, the token is void
}

// KnowsV3User reports whether the table that guards v3's keys on this member has the user.
func (g *Guard) KnowsV3User(ctx context.Context, name string) (bool, error) {
	t, err := g.currentTables(ctx)
	if err != nil {
		return false, err
	}
	_, inV2 := t.v2.Users[name]
	_, inV3 := t.v3.Users[name]
	return t.v3.Enabled && inV3 || g.v2GuardsV3(t) && inV2, nil
}

// logInV2 is LogInV3 while v3 has auth disabled. A user of v2 whom v3 has no use for is told so, and etcd's
// clients then go on without a token.
func (g *Guard) logInV2(ctx context.Context, t tables, name, secret string) (token string, _ error) {
	if !t.v2.Enabled {
		return "", rpctypes.ErrGRPCAuthNotEnabled
	}
	switch who, err := g.checkV2User(ctx, t, name, secret); {
	case err == nil:
		RecordOf(ctx).SetUser(name)
		return sealV2Token(who, secret), nil
	case errors.Is(err, errNotV2Root) || g.Unprotected(V3):
		return "", rpctypes.ErrGRPCAuthNotEnabled
	default:
		return "", err
	}
}

// checkV2User returns the user of v2 who has this password. Unless v2's users guard v3's keys, only the role root
// is of use in v3, and all others get errNotV2Root.
func (g *Guard) checkV2User(ctx context.Context, t tables, name, secret string) (v2auth.Caller, error) {
	table, anyUser := t.v2, g.v2GuardsV3(t)
	who := v2auth.Caller{User: strings.Clone(name), Hash: table.Users[name].Hash} // name may share its memory with the password
	var err error
	if anyUser || who.Hash != "" && table.Grant(who).IsRoot() {
		err = g.checkLogin(ctx, name, secret, who.Hash)
	} else { // it takes as long, but is not logged: the password may be meant for another cluster
		r := RequestOf(ctx)
		err = loginStatus(g.config.Passwords.Check(ctx, password.Attempt{
			User: name, Password: secret, RemoteAddr: r.RemoteAddr, ForwardedFor: forwardedFor(r),
		}))
	}
	switch {
	case err == nil:
		return who, nil
	case !anyUser && errors.Is(err, rpctypes.ErrGRPCAuthFailed):
		return v2auth.Caller{}, errNotV2Root
	}
	return v2auth.Caller{}, err
}

// usePassword identifies c by a credential that holds a password: Basic, or the token of a user of v2.
func (c *V3Caller) usePassword(ctx context.Context, t tables, credential string) (err error) {
	name, secret, ok := (&http.Request{Header: http.Header{"Authorization": {credential}}}).BasicAuth()
	if t.v3.Enabled {
		if !ok {
			return rpctypes.ErrGRPCAuthFailed
		}
		if err = c.guard.checkLogin(ctx, name, secret, t.v3.Users[name].Hash); err == nil {
			c.v3Login = loginOf(t.v3, strings.Clone(name)) // name shares its memory with the password
		}
		return err
	}
	if !ok {
		if name, secret, ok = openV2Token(t.v2, credential); !ok {
			return rpctypes.ErrGRPCInvalidAuthToken
		}
	}
	c.v2, err = c.guard.checkV2User(ctx, t, name, secret)
	return err
}

// checkLogin is CheckPassword for a call. Its error is a gRPC status, or the context's.
func (g *Guard) checkLogin(ctx context.Context, name, secret, hash string) error {
	return loginStatus(g.CheckPassword(RequestOf(ctx), name, secret, hash))
}

func loginStatus(err error) error {
	switch {
	case errors.Is(err, password.ErrWrong):
		return rpctypes.ErrGRPCAuthFailed
	case errors.Is(err, password.ErrThrottled):
		return errThrottled
	}
	return err
}
