package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/auth"
)

// ChangeAuth changes users or roles and returns the table before and after. When
// it returns without an error, no member decides by an older table any more
// (see authlease.go). A refusal is an *auth.Error.
func (n *Node) ChangeAuth(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error) {
	if before, after, err = n.commitAuth(ctx, cmd); err != nil {
		return nil, nil, err
	}
	// A member that takes auth for disabled holds no lease that could run out,
	// so enabling has to hear from everybody.
	enabling := cmd.Op == auth.OpEnable
	limit := authLease + authLeaseMargin
	if enabling {
		limit = n.cfg.requestTimeout()
	}
	behind, err := n.awaitAuthSeen(ctx, after.Version, limit)
	if err == nil && enabling && len(behind) > 0 {
		err = &auth.Error{Kind: auth.Conflict, Text: fmt.Sprintf("enabled, but not confirmed by %s. A member that is stopped enforces it "+
			"when it starts. A member that runs and is cut off still serves its copy of the keys to everybody: reconnect it or stop it.",
			strings.Join(behind, ", "))}
	}
	return before, after, err
}

// commitAuth tries cmd on the current table and proposes it for that version,
// again and again while other members' changes come first.
func (n *Node) commitAuth(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, n.cfg.requestTimeout(), ErrTimeout)
	defer cancel()
	n.authChanging.Lock()
	defer n.authChanging.Unlock()
	for {
		if before, err = n.readAuth(ctx); err != nil {
			return nil, nil, err
		}
		if after, err = before.Apply(cmd); err != nil {
			return nil, nil, err
		}
		if size := len(after.Encode()); size > auth.MaxTableBytes && size > len(before.Encode()) {
			return nil, nil, &auth.Error{Kind: auth.Invalid, Text: fmt.Sprintf(
				"Users and roles would take more than %d bytes. Remove some, or use fewer patterns.", auth.MaxTableBytes)}
		}
		_, err = n.proposeMeta(ctx, &metaCommand{Op: opAuthChange, Nonce: rand.Uint64(), AuthVersion: before.Version, Auth: cmd})
		if !errors.Is(err, errAuthOutdated) {
			return before, after, err
		}
	}
}

// awaitAuthSeen waits until all members have confirmed a version, at most for
// limit, and returns the names of those that have not.
func (n *Node) awaitAuthSeen(ctx context.Context, version uint64, limit time.Duration) ([]string, error) {
	over := time.After(limit)
	for {
		behind, changed := n.meta.behindAuth(version)
		if len(behind) == 0 {
			return nil, nil
		}
		select {
		case <-changed:
		case <-over:
			return behind, nil
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-n.life.Stopped():
			return nil, ErrStopped
		}
	}
}

// seedAuth puts the users and roles that the cluster begins with into the log,
// where members that join later find them. It runs before any client is served.
func (n *Node) seedAuth(ctx context.Context) error {
	if n.id.Auth == nil {
		return nil
	}
	if _, err := n.proposeMeta(ctx, &metaCommand{Op: opAuthSeed, AuthSeed: n.id.Auth}); err != nil {
		return fmt.Errorf("cluster: restore users and roles: %w", err)
	}
	n.id.Auth = nil
	return n.id.Save(n.cfg.DataDir)
}
