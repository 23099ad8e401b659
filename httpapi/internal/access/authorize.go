package access

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/internal/refusal"
)

// Denied returns the refusal of a caller who lacks a permission.
func Denied() *refusal.Error { return refusal.New(refusal.Denied, "Insufficient credentials") }

// throttleRetry is the RetryAfter of a login that is throttled.
const throttleRetry = 5 * time.Second

// Authorize returns a handler that authenticates requests, and passes those of the class need to
// next. For route.Public it is next itself.
func (g *Guard) Authorize(need route.Access, next http.Handler) http.Handler {
	if need == route.Public {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if table, _ := g.config.Users.LocalAuth(); table.Enabled {
			c, err := g.admitCaller(r, need)
			if err != nil {
				g.logRefusedLogin(r, err)
				g.refuse(w, r, need, g.explain(r, err))
				return
			}
			if c != g.guest {
				r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
			}
		}
		next.ServeHTTP(w, r)
	})
}

// admitCaller returns the caller of r, or why r is refused.
func (g *Guard) admitCaller(r *http.Request, need route.Access) (*Caller, error) {
	table, err := g.config.Users.Auth(r.Context())
	if err != nil || !table.Enabled {
		return g.guest, err
	}
	if g.config.CORS.IsForeignWrite(r) {
		return nil, refusal.New(refusal.Forbidden,
			"a page of another origin may not make changes while auth is enabled; name the origin in --cors to allow it")
	}
	who, err := g.authenticate(r, table)
	if err != nil {
		return nil, err
	}
	c := g.guest
	if slash := endsKeyWithSlash(r); who.User != "" || slash {
		c = &Caller{Caller: who, users: g.guest.users, slash: slash}
		RecordOf(r.Context()).setUser(who.User)
	}
	if need == route.Root {
		grant, err := c.Grant(r.Context()) // table may be stale: authenticate can block
		if err != nil {
			return nil, err
		}
		if !grant.IsRoot() {
			return nil, Denied()
		}
	}
	return c, nil
}

// explain returns the refusal for an error of admitCaller.
func (g *Guard) explain(r *http.Request, err error) *refusal.Error {
	switch {
	case errors.Is(err, password.ErrWrong):
		return Denied()
	case errors.Is(err, password.ErrThrottled):
		return refusal.New(refusal.TooManyLogins, err.Error()).Retry(throttleRetry)
	}
	return g.config.Failures.Refusal(r, err)
}

// refuse responds in the format of the route's other errors (docs/internals/v2-contract.md §3).
func (g *Guard) refuse(w http.ResponseWriter, r *http.Request, need route.Access, e *refusal.Error) {
	if need != route.ByKey {
		reply.RefuseWithMessage(w, r, e)
		return
	}
	w.Header()[reply.HeaderClusterID] = g.config.ClusterID
	if e.Kind != refusal.Denied && e.Kind != refusal.Forbidden && httpserver.AcceptsEventStream(r) {
		httpserver.RetryEventStream(w, e.Cause)
		return
	}
	reply.Refuse(w, r, e)
}
