package cluster

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/cluster/internal/authlease"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/flatauth"
)

var _ flatauth.Users = (*Node)(nil)

// AuthTables returns the users and roles of the v2 and the v3 API at one moment, with every change
// acknowledged so far. It normally reads local state. While either API has auth enabled, that state is
// under a lease. If the lease has expired, it needs a quorum.
func (n *Node) AuthTables(ctx context.Context) (*auth.Table, *flatauth.Table, error) {
	t, err := n.authLease.Current(ctx)
	return t.Tree, t.Flat, err
}

// LocalAuthTables is AuthTables without waiting. The caller must not grant anything from the tables
// unless current is true, not even because one has auth disabled.
func (n *Node) LocalAuthTables() (v2 *auth.Table, v3 *flatauth.Table, current bool) {
	t, current := n.authLease.Local()
	return t.Tree, t.Flat, current
}

// Auth returns v2's table of AuthTables.
func (n *Node) Auth(ctx context.Context) (*auth.Table, error) {
	t, _, err := n.AuthTables(ctx)
	return t, err
}

// LocalAuth returns v2's table of LocalAuthTables.
func (n *Node) LocalAuth() (t *auth.Table, current bool) {
	t, _, current = n.LocalAuthTables()
	return t, current
}

// FlatAuth returns v3's table of AuthTables.
func (n *Node) FlatAuth(ctx context.Context) (*flatauth.Table, error) {
	_, t, err := n.AuthTables(ctx)
	return t, err
}

// LocalFlatAuth returns v3's table of LocalAuthTables.
func (n *Node) LocalFlatAuth() (t *flatauth.Table, current bool) {
	_, t, current = n.LocalAuthTables()
	return t, current
}

// ChangeAuth changes v2's users or roles and returns the table before and after. Once it has returned
// without an error, no member authorizes from an older table. A refusal is an *auth.Error.
func (n *Node) ChangeAuth(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error) {
	return n.ChangeAuthIf(ctx, cmd, nil)
}

// ChangeAuthIf is ChangeAuth if allow, which may consult LocalAuthTables, returns no error. If a table
// of either API changes between that call and this change, allow is asked again.
func (n *Node) ChangeAuthIf(ctx context.Context, cmd *auth.Command, allow func() error) (before, after *auth.Table, err error) {
	return n.authLease.Change(ctx, cmd, allow)
}

// ChangeFlatAuth is ChangeAuthIf for the v3 API, and returns the new table. A refusal is a gRPC status.
// Like Flat, it fails until all members support that API.
func (n *Node) ChangeFlatAuth(ctx context.Context, cmd *flatauth.Command, allow func(*flatauth.Table) error) (*flatauth.Table, error) {
	if _, err := n.Flat(); err != nil {
		return nil, err
	}
	return n.authLease.ChangeFlat(ctx, cmd, allow)
}

// OnAuthChange registers enforce, which is called after each change of either API's users or roles, and
// before this member confirms the change. It must end what is now forbidden, and must not block.
func (n *Node) OnAuthChange(enforce func()) (remove func()) { return n.authLease.OnChange(enforce) }

// seedAuth moves the users and roles of a restored cluster from the identity into the meta group's
// log, where members that join later find them. It runs before any client is served.
func (n *Node) seedAuth(ctx context.Context) (err error) {
	tree, flat := n.id.Auth, n.id.FlatAuth
	if tree == nil && flat == nil {
		return nil
	}
	if tree != nil {
		err = n.members.SeedAuth(ctx, tree)
	}
	if flat != nil && err == nil {
		if flat.Enabled && len(flat.TokenKey) == 0 { // a backup has none
			flat = flat.WithTokenKey(authlease.NewTokenKey())
		}
		err = n.members.SeedFlatAuth(ctx, flat)
	}
	if err != nil {
		return fmt.Errorf("cluster: restore users and roles: %w", err)
	}
	return n.updateIdentity(func(id *datadir.Identity) { id.Auth, id.FlatAuth = nil, nil })
}
