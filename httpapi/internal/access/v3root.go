package access

import (
	"errors"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/password"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/v3auth"
)

// This file guards v2's routes while only v3 has auth enabled.

// admitUnderV3 is admitCaller for that state. Credentials count only where root is needed.
func (g *Guard) admitUnderV3(r *http.Request, need route.Access, table *v3auth.Table) (*Caller, error) {
	switch {
	case need == route.ByKey && !g.Unprotected(V2):
		return nil, v2KeysLocked()
	case need != route.Root:
		return g.guest, nil
	case g.config.CORS.IsForeignWrite(r):
		return nil, foreignWrite()
	}
	name, err := g.v3UserOf(r, table)
	if err != nil {
		return nil, err
	}
	RecordOf(r.Context()).SetUser(name)
	now, err := g.config.V3Users.FlatAuth(r.Context()) // table may be stale: checking a password can block
	if err != nil {
		return nil, err
	}
	if now.Users[name].Since != table.Users[name].Since || !now.Grant(name).Root() {
		return nil, notV3Root()
	}
	return &Caller{guard: g, v3User: name}, nil
}

// v3UserOf returns the user of v3 whose password, token or certificate r has.
func (g *Guard) v3UserOf(r *http.Request, table *v3auth.Table) (string, error) {
	header := r.Header["Authorization"]
	name, secret, basic := r.BasicAuth()
	switch {
	case len(header) > 1:
		return "", notV3Root()
	case basic:
		if err := g.CheckPassword(r, name, secret, table.Users[name].Hash); errors.Is(err, password.ErrWrong) {
			return "", notV3Root()
		} else if err != nil {
			return "", err
		}
		return strings.Clone(name), nil // name shares its memory with the password
	case len(header) == 1 && header[0] != "":
		name, err := g.config.Tokens.Verify(table, strings.TrimPrefix(header[0], "Bearer "))
		if err != nil {
			return "", notV3Root()
		}
		return name, nil
	}
	name = g.CertificateUser(r)
	if _, ok := table.Users[name]; !ok {
		return "", notV3Root()
	}
	return name, nil
}

func v2KeysLocked() *apierror.Error { return apierror.New(apierror.Denied, KeysLocked(V2)) }

func notV3Root() *apierror.Error {
	return apierror.New(apierror.Denied, Denied().Cause+": "+NeedsRoot(V3))
}
