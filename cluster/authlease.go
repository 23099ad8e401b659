package cluster

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
)

// Requests are authorized from the local replica of the meta group, yet once a
// revocation is answered no member may grant what it took away. So while auth
// is enabled a member trusts its replica only under a lease: for authLease from
// the start of its last successful ReadIndex. A change is answered when every
// member has confirmed it, or when all leases from before it have run out.
//
// The times are constants because all members must agree on them. A change takes
// their sum while a member is down, which is within etcdctl's time-out of 2 s.
const (
	authLease       = 1500 * time.Millisecond
	authLeaseMargin = 100 * time.Millisecond // for clocks that run at different rates
	authRenewal     = 300 * time.Millisecond
)

// Auth returns users and roles that include every change answered so far. It
// waits only if the lease has run out, and then fails if there is no quorum.
func (n *Node) Auth(ctx context.Context) (*auth.Table, error) {
	if t, current := n.LocalAuth(); current {
		return t, nil
	}
	return n.readAuth(ctx)
}

// LocalAuth returns this member's users and roles without waiting. Nothing may be
// granted by them unless they are current.
func (n *Node) LocalAuth() (t *auth.Table, current bool) {
	end := n.authLeaseEnd.Load() // first: a lease does not cover a table that was read before it
	t = n.meta.auth()
	return t, !t.Enabled || time.Since(n.started) < time.Duration(end)
}

// readAuth is a linearizable read of users and roles. It renews the lease. Of
// concurrent calls the earlier may win, which only makes the lease shorter.
func (n *Node) readAuth(ctx context.Context) (*auth.Table, error) {
	begun := time.Since(n.started)
	if err := n.metaGroup.ReadIndex(ctx); err != nil {
		return nil, err
	}
	n.authLeaseEnd.Store(max(n.authLeaseEnd.Load(), int64(begun+authLease)))
	return n.meta.auth(), nil
}

// runAuth follows users and roles: it ends the watches that a change forbids,
// confirms the change, and renews the lease. While auth is disabled it is idle.
// What fails for lack of a quorum is tried again in the next round.
func (n *Node) runAuth(ctx context.Context) {
	select {
	case <-n.life.Entered(lifecycle.Serving):
	case <-ctx.Done():
		return
	}
	for enforced := uint64(0); ctx.Err() == nil; {
		_, _, changed := n.meta.change()
		t := n.meta.auth()
		if t.Version != enforced {
			n.keys.EndDeniedWatches()
			enforced = t.Version
		}
		var again <-chan time.Time
		if self, ok := n.meta.record(n.id.MemberID); ok && self.AuthSeen < t.Version {
			again = time.After(authRenewal)
			_, _ = n.proposeMeta(ctx, &metaCommand{Op: opAuthSeen, ID: n.id.MemberID, AuthVersion: t.Version})
		}
		if t.Enabled {
			again = time.After(authRenewal)
			_, _ = n.readAuth(ctx)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}
