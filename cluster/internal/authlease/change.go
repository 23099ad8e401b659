package authlease

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// Change applies cmd and returns the table before and after. Once it has returned without an error,
// no member authorizes from an older table. A refusal is an *auth.Error.
func (l *Lease) Change(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error) {
	if before, after, err = l.commit(ctx, cmd); err != nil {
		return nil, nil, err
	}
	// While auth is disabled, members hold no leases that could expire. So enabling it needs a
	// confirmation from every member.
	enabling := cmd.Op == auth.OpEnable
	limit := duration + clockMargin
	if enabling {
		limit = l.timeout
	}
	unconfirmed, err := l.awaitConfirmations(ctx, after.Version, limit)
	if err == nil && enabling && len(unconfirmed) > 0 {
		err = &auth.Error{Kind: auth.Conflict, Text: fmt.Sprintf("enabled, but not confirmed by %s. A member that is stopped enforces it "+
			"when it starts. A member that runs and is cut off still serves its copy of the keys to everybody: reconnect it or stop it.",
			strings.Join(unconfirmed, ", "))}
	}
	return before, after, err
}

// commit tries cmd on the current table and proposes it for that version. It starts over if another
// member's change is committed first.
func (l *Lease) commit(ctx context.Context, cmd *auth.Command) (before, after *auth.Table, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, l.timeout, replica.ErrTimeout)
	defer cancel()
	l.changeMu.Lock()
	defer l.changeMu.Unlock()
	for {
		if before, err = l.Renew(ctx); err != nil {
			return nil, nil, err
		}
		if after, err = before.Apply(cmd); err != nil {
			return nil, nil, err
		}
		if size := len(after.Encode()); size > auth.MaxTableBytes && size > len(before.Encode()) {
			return nil, nil, &auth.Error{Kind: auth.Invalid, Text: fmt.Sprintf(
				"Users and roles would take more than %d bytes. Remove some, or use fewer patterns.", auth.MaxTableBytes)}
		}
		err = l.manager.ChangeAuth(ctx, before.Version, cmd)
		if !errors.Is(err, membership.ErrAuthOutdated) {
			return before, after, err
		}
	}
}

// awaitConfirmations waits until all members have confirmed a version, or until limit has passed.
// It returns the names of the members that have not confirmed it.
func (l *Lease) awaitConfirmations(ctx context.Context, version uint64, limit time.Duration) ([]string, error) {
	timeout := time.After(limit)
	for {
		unconfirmed, changed := l.state.AuthUnconfirmed(version)
		if len(unconfirmed) == 0 {
			return nil, nil
		}
		select {
		case <-changed:
		case <-timeout:
			return unconfirmed, nil
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-l.life.Stopped():
			return nil, replica.ErrStopped
		}
	}
}
