package access

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// fixedUsers has a table of v2 that never changes, and no users of v3.
type fixedUsers struct {
	v3auth.Users
	table *v2auth.Table
}

func (u fixedUsers) AuthTables(context.Context) (*v2auth.Table, *v3auth.Table, error) {
	return u.table, new(v3auth.Table), nil
}

func (u fixedUsers) LocalAuthTables() (*v2auth.Table, *v3auth.Table, bool) {
	return u.table, new(v3auth.Table), true
}

// A denial has the error format of the route that was called.
func TestShapesOfADenial(t *testing.T) {
	g := New(Config{Users: fixedUsers{table: &v2auth.Table{Enabled: true}}})
	for need, body := range map[route.Access]string{
		route.ByKey: `{"errorCode":110,"message":"The request requires user authentication","cause":"Insufficient credentials","index":0}` + "\n",
		route.Root:  `{"message":"Insufficient credentials"}`,
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/a", nil)
		r.Header.Set("Authorization", "not Basic")
		g.Authorize(need, http.NotFoundHandler()).ServeHTTP(w, r)
		if w.Code != http.StatusUnauthorized || w.Body.String() != body {
			t.Errorf("%v: got %d %s", need, w.Code, w.Body)
		}
	}
}
