package cluster

import (
	"context"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
)

var _ v3auth.Users = (*Node)(nil)

// AuthTables returns the users and roles of the v2 and the v3 API at one moment, with every change
// acknowledged so far. It normally reads local state. While either API has auth enabled, that state is
// under a lease. If the lease has expired, it needs a quorum.
func (n *Node) AuthTables(ctx context.Context) (*v2auth.Table, *v3auth.Table, error) {
	t, err := n.parts.Auth.Current(ctx)
	return t.V2, t.V3, err
}

// LocalAuthTables is AuthTables without waiting. The caller must not grant anything from the tables
// unless current is true, not even because one has auth disabled.
func (n *Node) LocalAuthTables() (v2 *v2auth.Table, v3 *v3auth.Table, current bool) {
	t, current := n.parts.Auth.Local()
	return t.V2, t.V3, current
}

// Auth returns v2's table of AuthTables.
func (n *Node) Auth(ctx context.Context) (*v2auth.Table, error) {
	t, _, err := n.AuthTables(ctx)
	return t, err
}

// LocalAuth returns v2's table of LocalAuthTables.
func (n *Node) LocalAuth() (t *v2auth.Table, current bool) {
	t, _, current = n.LocalAuthTables()
	return t, current
}

// FlatAuth returns v3's table of AuthTables.
func (n *Node) FlatAuth(ctx context.Context) (*v3auth.Table, error) {
	_, t, err := n.AuthTables(ctx)
	return t, err
}

// LocalFlatAuth returns v3's table of LocalAuthTables.
func (n *Node) LocalFlatAuth() (t *v3auth.Table, current bool) {
	_, t, current = n.LocalAuthTables()
	return t, current
}

// ChangeAuth changes v2's users or roles and returns the table before and after. Once it has returned
// without an error, no member authorizes from an older table. A rejection is a *v2auth.Error.
func (n *Node) ChangeAuth(ctx context.Context, cmd *v2auth.Command) (before, after *v2auth.Table, err error) {
	return n.ChangeAuthIf(ctx, cmd, nil)
}

// ChangeAuthIf is ChangeAuth if allow, which may consult LocalAuthTables, returns no error. If a table
// of either API changes between that call and this change, allow is asked again.
func (n *Node) ChangeAuthIf(ctx context.Context, cmd *v2auth.Command, allow func() error) (before, after *v2auth.Table, err error) {
	return n.parts.Auth.Change(ctx, cmd, allow)
}

// ChangeFlatAuth is ChangeAuthIf for the v3 API, and returns the new table. A rejection is a gRPC status.
// Like Flat, it fails until all members support that API.
func (n *Node) ChangeFlatAuth(ctx context.Context, cmd *v3auth.Command, allow func(*v3auth.Table) error) (*v3auth.Table, error) {
	if _, err := n.Flat(); err != nil {
		return nil, err
	}
	return n.parts.Auth.ChangeV3(ctx, cmd, allow)
}

// OnAuthChange registers enforce, which is called after each change of either API's users or roles, and
// before this member confirms the change. It must end what is now forbidden, and must not block.
func (n *Node) OnAuthChange(enforce func()) (remove func()) { return n.parts.Auth.OnChange(enforce) }
