package access

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/v3auth"
)

// fixedUsers has a table of v2 that never changes, and no users of v3.
type fixedUsers struct {
	v3auth.Users
	table *auth.Table
}

func (u fixedUsers) AuthTables(context.Context) (*auth.Table, *v3auth.Table, error) {
	return u.table, new(v3auth.Table), nil
}

func (u fixedUsers) LocalAuthTables() (*auth.Table, *v3auth.Table, bool) {
	return u.table, new(v3auth.Table), true
}

// One rejection has the shape of the API that was called.
func TestShapesOfADenial(t *testing.T) {
	g := New(Config{Users: fixedUsers{table: &auth.Table{Enabled: true}}})
	for _, tt := range []struct {
		need       route.Access
		grpc       bool
		status     int
		body, code string
	}{
		{route.ByKey, false, 401, `{"errorCode":110,"message":"The request requires user authentication","cause":"Insufficient credentials","index":0}` + "\n", ""},
		{route.Root, false, 401, `{"message":"Insufficient credentials"}`, ""},
		{route.ByKey, true, 200, "", "7"},
		{route.Root, true, 200, "", "7"},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/a", nil)
		r.Header.Set("Authorization", "not Basic")
		if tt.grpc {
			r.ProtoMajor = 2
			r.Header.Set("Content-Type", "application/grpc")
		}
		g.Authorize(tt.need, http.NotFoundHandler()).ServeHTTP(w, r)
		if code := w.Header().Get("Grpc-Status"); w.Code != tt.status || w.Body.String() != tt.body || code != tt.code {
			t.Errorf("%+v: got %d %s, code %q", tt, w.Code, w.Body, code)
		}
	}
}
