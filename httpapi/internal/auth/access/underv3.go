package access

import (
	"errors"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/password"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// This file guards v2's routes while only v3 has auth enabled.

// admitUnderV3 is admitCaller for that state. Credentials count where root is needed, and where v3's users guard the keys.
func (g *Guard) admitUnderV3(r *http.Request, need route.Access, t tables) (*Caller, error) {
	switch {
	case need == route.ByKey && g.locks(t):
		return nil, v2KeysLocked()
	case need != route.Root && !g.v3GuardsV2(t) && (!t.unified() || !route.Of(r).BothAPIs):
		return g.guest, nil
	case g.config.CORS.IsForeignWrite(r):
		return nil, foreignWrite()
	}
	login, err := g.v3LoginOf(r, t.v3)
	switch {
	case need == route.Root && errors.Is(err, password.ErrWrong):
		return nil, notV3Root()
	case need != route.Root && !g.v3GuardsV2(t) && login.user == "" && (err == nil || errors.Is(err, password.ErrWrong)):
		return g.guest, nil // as for v2's open keys; the route rejects a guest if the cluster keeps services in v3
	case err != nil:
		return nil, err
	case need == route.ByKey && login.user == "":
		if _, some := g.guestGrant(t.v3); some {
			return g.guest, nil
		}
		return nil, apierror.New(apierror.Denied, Denied().Cause+": auth is enabled, so this request needs a user name and password; the v2 API uses the same users as the v3 API")
	}
	RecordOf(r.Context()).SetUser(login.user)
	if need == route.Root {
		if t, err = g.currentTables(r.Context()); err != nil { // t may be stale: checking a password can block
			return nil, err
		}
		if login.rightsUnder(t.v3).NotRoot != nil {
			return nil, notV3Root()
		}
	}
	return &Caller{guard: g, v3: login}, nil
}

// v3LoginOf returns the user of v3 whose password, token or certificate r has, or nobody if it has none.
// A wrong password or token is password.ErrWrong.
func (g *Guard) v3LoginOf(r *http.Request, table *v3auth.Table) (v3Login, error) {
	header := r.Header["Authorization"]
	name, secret, basic := r.BasicAuth()
	switch {
	case len(header) > 1:
		return v3Login{}, password.ErrWrong
	case basic:
		if err := g.CheckPassword(r, name, secret, table.Users[name].Hash); err != nil {
			return v3Login{}, err
		}
		return loginOf(table, strings.Clone(name)), nil // name shares its memory with the password
	case len(header) == 1 && header[0] != "":
		name, err := g.config.Tokens.Verify(table, strings.TrimPrefix(header[0], "Bearer "))
		if err != nil {
			return v3Login{}, password.ErrWrong
		}
		return loginOf(table, name), nil
	}
	name = g.CertificateUser(r)
	if _, ok := table.Users[name]; !ok {
		return v3Login{}, nil
	}
	return v3Login{user: name, certificate: true}, nil
}

func v2KeysLocked() *apierror.Error { return apierror.New(apierror.Denied, KeysLocked(V2)) }

func notV3Root() *apierror.Error {
	return apierror.New(apierror.Denied, Denied().Cause+": "+NeedsRoot(V3))
}
