package access

import (
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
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

	// Guest marks a caller without credentials, who has v2's role guest.
	Guest bool

	enabled bool // v3 has auth enabled
	user    string
	table   *v3auth.Table
	v2      *v2auth.Table // if it guards the keys
}

// Denied returns the rejection of a request that Grant does not cover.
func (r *V3Rights) Denied() error {
	if r.Guest {
		return rpctypes.ErrGRPCUserEmpty
	}
	return rpctypes.ErrGRPCPermissionDenied
}

// IsUser reports whether the caller is this user of v3.
func (r *V3Rights) IsUser(name string) bool { return r.user != "" && r.user == name }

// HasRole reports whether the caller is a user of v3 with this role.
func (r *V3Rights) HasRole(name string) bool {
	return r.user != "" && slices.Contains(r.table.Users[r.user].Roles, name)
}

// rightsUnder is the one place that decides which table rules v3's keys.
func (c *V3Caller) rightsUnder(t tables) V3Rights {
	if t.v3.Enabled {
		return c.v3Login.rightsUnder(t.v3)
	}
	r := V3Rights{AllKeys: true, Version: [2]uint64{t.v3.Version, t.v2.Version}}
	if !t.v2.Enabled {
		return r
	}
	if c.guard.v2GuardsV3(t) {
		c.useV2Grant(&r, t.v2)
	} else if !c.guard.Unprotected(V3) {
		r.AllKeys, r.NoKeys = false, ErrV3KeysLocked
	}
	if c.rejected != nil {
		r.NotRoot = c.rejected
	} else if c.v2.User == "" || !t.v2.Grant(c.v2).IsRoot() {
		r.NotRoot = errNotV2Root
	}
	return r
}

// useV2Grant gives r the keys that v2's roles give c.
func (c *V3Caller) useV2Grant(r *V3Rights, table *v2auth.Table) {
	grant, valid := c.guard.v3GrantOf(table, c.v2)
	r.AllKeys, r.v2 = false, table
	switch guest := c.v2.User == ""; {
	case c.rejected != nil:
		r.NoKeys = c.rejected
	case !valid || c.user != "": // the second is a stream from the time when v3 had users of its own
		r.NoKeys = rpctypes.ErrGRPCInvalidAuthToken
	case guest && !grant.ReadsAny() && !grant.WritesAny():
		r.NoKeys = rpctypes.ErrGRPCUserEmpty
	default:
		r.Grant, r.AllKeys, r.Guest = grant, grant.Root(), guest
	}
}

// rightsUnder returns the rights while v3 has auth enabled.
func (c *v3Login) rightsUnder(table *v3auth.Table) V3Rights {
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
