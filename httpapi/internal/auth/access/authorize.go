package access

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// Denied returns the rejection of a caller who lacks a permission.
func Denied() *apierror.Error { return apierror.New(apierror.Denied, apierror.PhraseBadCredentials) }

// Lacks is Denied for an action on a key, such as "read". It tells a user that the password was right. A guest
// gets etcd's words, which ask for a login.
func Lacks(ctx context.Context, action string, key store.Key) *apierror.Error {
	user := UserOf(ctx)
	if user == "" {
		return Denied()
	}
	return apierror.Newf(apierror.Denied, "%s: the user %s is logged in, but has no permission to %s %s", Denied().Cause, user, action, key)
}

// throttleRetry is the RetryAfter of a login that is throttled.
const throttleRetry = 5 * time.Second

// Authorize returns a handler that authenticates requests, and passes those of the class need to
// next. For route.Public it is next itself.
func (g *Guard) Authorize(need route.Access, next http.Handler) http.Handler {
	if need == route.Public {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if t, current := g.localTables(); !t.open() || !current || isForeignOpenWrite(r, g.config.CORS) {
			stop := clientconn.CancelOnDisconnect(r) // a password may wait for bcrypt
			c, err := g.admitCaller(r, need)
			stop()
			if err != nil {
				g.reject(w, r, need, g.explain(r, err))
				return
			}
			if c != g.guest {
				r = r.WithContext(context.WithValue(r.Context(), callerKey{}, c))
			}
		}
		next.ServeHTTP(w, r)
	})
}

// CheckRoot returns nil if r may administer the cluster through v2's routes now, and else why not. A
// handler that has waited since Authorize calls it again before it makes a change.
func (g *Guard) CheckRoot(r *http.Request) error {
	if _, err := g.admitCaller(r, route.Root); err != nil {
		return g.explain(r, err)
	}
	return nil
}

// admitCaller returns the caller of r, or why r is rejected.
func (g *Guard) admitCaller(r *http.Request, need route.Access) (*Caller, error) {
	if isForeignOpenWrite(r, g.config.CORS) { // rejected whether auth is enabled or not
		return nil, foreignWrite()
	}
	t, err := g.currentTables(r.Context())
	switch {
	case err != nil || t.open():
		return g.guest, err
	case t.onlyV3():
		return g.admitUnderV3(r, need, t)
	case g.config.CORS.IsForeignWrite(r):
		return nil, foreignWrite()
	}
	who, err := g.authenticate(r, t.v2)
	if err != nil {
		return nil, err
	}
	c := g.guest
	if slash := endsKeyWithSlash(r); who.User != "" || slash {
		c = &Caller{Caller: who, guard: g, slash: slash}
		RecordOf(r.Context()).SetUser(who.User)
	}
	if need == route.Root {
		if t, err = g.currentTables(r.Context()); err != nil { // t may be stale: authenticate can block
			return nil, err
		}
		if t.onlyV3() || !t.v2.Grant(who).IsRoot() {
			return nil, Denied()
		}
	}
	return c, nil
}

// explain returns the rejection for an error of admitCaller.
func (g *Guard) explain(r *http.Request, err error) *apierror.Error {
	switch {
	case errors.Is(err, password.ErrWrong):
		return Denied()
	case errors.Is(err, password.ErrThrottled):
		return apierror.New(apierror.TooManyLogins, err.Error()).Retry(throttleRetry)
	}
	return g.config.Failures.Rejection(r, err)
}

// reject responds in the format of the route's other errors (docs/internals/v2-contract.md §3).
func (g *Guard) reject(w http.ResponseWriter, r *http.Request, need route.Access, e *apierror.Error) {
	if need != route.ByKey {
		reply.RejectWithMessage(w, r, e)
		return
	}
	w.Header()[reply.HeaderClusterID] = g.config.ClusterID
	if e.Kind != apierror.Denied && e.Kind != apierror.Forbidden && httpserver.AcceptsEventStream(r) {
		httpserver.RetryEventStream(w, e.Cause)
		return
	}
	reply.Reject(w, r, e)
}
