package access

import (
	"context"
	"errors"

	"github.com/witan-kv/witan/cluster/v3auth"
)

// V3Identity is what a caller is told about itself: the response body of GET /v3/auth/whoami.
type V3Identity struct {
	Enabled bool `json:"enabled"` // v3 has auth enabled
	Locked  bool `json:"locked"`  // only v2 has, so the keys are denied to everybody
	// GuardedBy is V2 while that API's users guard the keys. User and Roles are then those of v2.
	GuardedBy string `json:"guardedBy,omitempty"`

	User   string   `json:"user"`
	Method string   `json:"method"`
	Roles  []string `json:"roles"`
	Root   bool     `json:"root"` // the caller may administer the cluster

	Permissions struct {
		Read  []v3auth.Range `json:"read"`
		Write []v3auth.Range `json:"write"`
	} `json:"permissions"`
}

// Describe returns the identity of c, whose rights are r. A password or token that v3 does not accept is
// an error. To have none is not, since that is how a client learns that it needs one.
func (c *V3Caller) Describe(ctx context.Context, r *V3Rights) (V3Identity, error) {
	id := V3Identity{
		Enabled: r.enabled, Locked: errors.Is(r.NoKeys, ErrV3KeysLocked),
		User: r.user, Method: "none", Roles: []string{}, Root: r.NotRoot == nil,
	}
	if r.user != "" {
		id.Roles = append(id.Roles, r.table.Users[r.user].Roles...)
	} else if r.v2 != nil {
		id.GuardedBy, id.User, id.Roles = V2, c.v2.User, r.v2.Grant(c.v2).Roles()
	}
	credential := credentialOf(ctx)
	switch {
	case (r.enabled || r.v2 != nil) && credential != "" && r.NoKeys != nil:
		return V3Identity{}, r.NoKeys
	case id.User == "":
	case credential == "":
		id.Method = "certificate"
	case isBasic(credential):
		id.Method = "password"
	default:
		id.Method = "token"
	}
	id.Permissions.Read, id.Permissions.Write = r.Grant.Ranges()
	if r.AllKeys {
		id.Permissions.Read, id.Permissions.Write = v3auth.AllKeys(), v3auth.AllKeys()
	}
	return id, nil
}
