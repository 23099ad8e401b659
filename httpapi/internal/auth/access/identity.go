package access

import (
	"net/http"
	"slices"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster/v2auth"
)

// Identity is what a caller of v2's routes is told about itself: the response body of GET /v2/auth/whoami.
type Identity struct {
	Enabled bool `json:"enabled"`          // v2 has auth enabled
	Locked  bool `json:"locked,omitempty"` // only v3 has, and the keys are denied to everybody
	// GuardedBy is V3 while that API's users guard the keys. User and Roles are then those of v3.
	GuardedBy string `json:"guardedBy,omitempty"`

	User        string   `json:"user"`
	Method      string   `json:"method"`
	Roles       []string `json:"roles"`
	Permissions struct {
		KV v2auth.Permissions `json:"kv"`
	} `json:"permissions"`
}

// Describe returns the identity of the sender of r, which has passed Authorize.
func (g *Guard) Describe(r *http.Request) (Identity, error) {
	t, err := g.currentTables(r.Context())
	if err != nil {
		return Identity{}, err
	}
	c := g.CallerOf(r.Context())
	grant := c.grantUnder(t)
	id := Identity{Enabled: t.v2.Enabled, Locked: g.locks(t), User: c.Name(), Roles: grant.Roles()}
	id.Permissions.KV = grant.Permissions()
	if grant.fromV3 {
		id.GuardedBy, id.Roles = V3, append([]string{}, t.v3.Users[c.v3.user].Roles...)
		notText := func(pattern string) bool { return !utf8.ValidString(pattern) } // JSON would show another pattern
		id.Permissions.KV.Read = slices.DeleteFunc(id.Permissions.KV.Read, notText)
		id.Permissions.KV.Write = slices.DeleteFunc(id.Permissions.KV.Write, notText)
	}
	switch _, _, basic := r.BasicAuth(); {
	case id.User == "":
		id.Method = "none"
	case basic:
		id.Method = "password"
	case r.Header.Get("Authorization") != "":
		id.Method = "token"
	default:
		id.Method = "certificate"
	}
	return id, nil
}
