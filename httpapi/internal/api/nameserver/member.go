package nameserver

import (
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/api/services"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
)

// memberSource reads a member's own copy of the keys, under its own copy of the users. It needs a
// quorum only if it is asked to confirm: by default, names resolve also while the network is broken.
type memberSource struct {
	follower *services.Follower
	guard    *access.Guard
	user     string
}

// NewMemberSource returns the Source of a member. An empty user means guests.
func NewMemberSource(policy *services.Policy, guard *access.Guard, user string) Source {
	grant := func() access.Grant { return guard.LastKnownGrant(user) }
	return &memberSource{follower: services.NewFollower(policy, grant), guard: guard, user: user}
}

// Next implements Source.
func (m *memberSource) Next(ctx context.Context, confirmAfter time.Duration) (s Snapshot, err error) {
	defer func() {
		if err != nil {
			m.follower.Reset()
		}
	}()
	waiting := ctx
	if confirmAfter > 0 {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, confirmAfter)
		defer cancel()
	}
	if m.follower.Await(waiting); ctx.Err() != nil {
		return s, ctx.Err()
	}
	if m.guard.V2KeysLocked() {
		return s, fmt.Errorf("%w: %s", errRejected, access.KeysLocked(access.V2))
	}
	s.AsOf = time.Now()
	s.Listing, err = m.follower.Read(ctx, confirmAfter > 0)
	if err == nil && s.View == "" {
		err = rejectedUser(m.user, "does not exist or may read no service")
		if why := m.follower.Exclusion(); why != "" {
			err = fmt.Errorf("%w: %s", err, why)
		}
	}
	return s, err
}
