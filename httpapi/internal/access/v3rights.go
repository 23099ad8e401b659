package access

import (
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/v3auth"
)

// The rejections of the v3 API while only v2 has auth enabled.
var (
	ErrV3KeysLocked = status.Error(codes.PermissionDenied, KeysLocked(V3))
	errNotV2Root    = status.Error(codes.PermissionDenied, NeedsRoot(V2)+": log in with its password, as in etcdctl --user root")
)

// V3Rights is what a V3Caller may do at one moment. Its errors are gRPC statuses. etcd's Go client logs
// in again after ErrGRPCUserEmpty and ErrGRPCInvalidAuthToken, so they stand wherever that may help.
type V3Rights struct {
	NoKeys  error // why the caller may use no key and no lease at all, or nil
	NotRoot error // why the caller may not administer the cluster, or nil

	// AllKeys allows every key. Otherwise Grant decides, unless NoKeys is set.
	AllKeys bool
	Grant   v3auth.Grant

	// Version changes whenever the rest may.
	Version [2]uint64

	enabled bool // v3 has auth enabled
	user    string
	table   *v3auth.Table
}

// IsUser reports whether the caller is this user of v3.
func (r *V3Rights) IsUser(name string) bool { return r.user != "" && r.user == name }

// HasRole reports whether the caller is a user of v3 with this role.
func (r *V3Rights) HasRole(name string) bool {
	return r.user != "" && slices.Contains(r.table.Users[r.user].Roles, name)
}

func (c *V3Caller) rightsUnder(t tables) V3Rights {
	if t.v3.Enabled {
		return c.rightsOfUser(t.v3)
	}
	r := V3Rights{AllKeys: true, Version: [2]uint64{t.v3.Version, t.v2.Version}}
	if !t.v2.Enabled {
		return r
	}
	if !c.guard.Unprotected(V3) {
		r.AllKeys, r.NoKeys = false, ErrV3KeysLocked
	}
	if c.rejected != nil {
		r.NotRoot = c.rejected
	} else if c.v2.User == "" || !t.v2.Grant(c.v2).IsRoot() {
		r.NotRoot = errNotV2Root
	}
	return r
}

// rightsOfUser returns the rights while v3 has auth enabled.
func (c *V3Caller) rightsOfUser(table *v3auth.Table) V3Rights {
	r := V3Rights{Version: [2]uint64{table.Version}, enabled: true}
	switch user, exists := table.Users[c.user]; {
	case c.rejected != nil:
		r.NoKeys = c.rejected
	case c.user == "":
		r.NoKeys = rpctypes.ErrGRPCUserEmpty
	case c.certificate && !exists:
		r.NoKeys = rpctypes.ErrGRPCPermissionDenied
	case !exists || !c.certificate && !c.hasPassword(user):
		r.NoKeys = rpctypes.ErrGRPCInvalidAuthToken
	}
	if r.NotRoot = r.NoKeys; r.NoKeys != nil {
		return r
	}
	r.user, r.table, r.Grant = c.user, table, table.Grant(c.user)
	if r.AllKeys = r.Grant.Root(); !r.AllKeys {
		r.NotRoot = rpctypes.ErrGRPCPermissionDenied
	}
	return r
}
