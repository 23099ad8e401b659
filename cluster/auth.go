package cluster

import (
	"context"
	"fmt"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// Auth returns the users and roles with every change acknowledged so far. It normally reads local
// state. If this member's lease on that state has expired, it needs a quorum.
func (n *Node) Auth(ctx context.Context) (*auth.Table, error) { return n.authLease.Current(ctx) }

// LocalAuth returns the local users and roles without waiting. The caller must not grant anything
// from them unless current is true.
func (n *Node) LocalAuth() (t *auth.Table, current bool) { return n.authLease.Local() }

// ChangeAuth changes users or roles and returns the table before and after. Once it has returned
// without an error, no member authorizes from an older table. A refusal is an *auth.Error.
func (n *Node) ChangeAuth(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error) {
	return n.authLease.Change(ctx, cmd)
}

// seedAuth moves the users and roles of a restored cluster from the identity into the meta group's
// log, where members that join later find them. It runs before any client is served.
func (n *Node) seedAuth(ctx context.Context) error {
	if n.id.Auth == nil {
		return nil
	}
	if err := n.members.SeedAuth(ctx, n.id.Auth); err != nil {
		return fmt.Errorf("cluster: restore users and roles: %w", err)
	}
	return n.updateIdentity(func(id *datadir.Identity) { id.Auth = nil })
}
