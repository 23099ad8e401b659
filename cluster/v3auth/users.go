package v3auth

import "context"

// Users is a member's access to the table. *cluster.Node implements it.
type Users interface {
	// FlatAuth returns the table with every change acknowledged so far. It normally reads local state.
	// If the member's lease on that state has expired, it needs a quorum.
	FlatAuth(context.Context) (*Table, error)
	// LocalFlatAuth returns the local table without waiting. The caller must not grant anything from it
	// unless current is true. That goes for "auth is disabled" too: the lease runs while either API has
	// auth enabled.
	LocalFlatAuth() (t *Table, current bool)
	// ChangeFlatAuth applies a command if allow, which may be nil, accepts the very table that it is
	// applied to. v2's table does not change between the call of allow and the command either. Once it has
	// returned without an error, no member authorizes from an older table.
	ChangeFlatAuth(_ context.Context, _ *Command, allow func(*Table) error) (*Table, error)
	// OnAuthChange registers enforce, which is called after each change of this table or of v2's, and
	// before the member confirms the change. It must end what is now forbidden, and must not block.
	OnAuthChange(enforce func()) (remove func())
}
