package authlease

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/apierror"
)

// responseMargin is how long before a caller's deadline it is told who has not confirmed enabling.
const responseMargin = 500 * time.Millisecond

// change is a command for the table of one API.
type change struct {
	// try applies the command to its table in t, or rejects it.
	try func(t *membership.AuthTables) error
	// propose commits the command if the tables still have a version.
	propose func(ctx context.Context, version uint64) error
	// conflict makes the API's error from a text that says what auth is.
	conflict func(text string) error
}

// Change applies cmd to v2's table and returns that table before and after. allow may be nil, and
// otherwise must agree; neither API's table changes between that and the command. Once Change
// has returned without an error, no member authorizes from an older table. A rejection is a *v2auth.Error.
func (l *Lease) Change(ctx context.Context, cmd *v2auth.Command, allow func() error) (before, after *v2auth.Table, err error) {
	from, to, err := l.change(ctx, change{
		try: func(t *membership.AuthTables) (err error) {
			t.V2, err = tryV2(t.V2, cmd, allow)
			return err
		},
		propose:  func(ctx context.Context, version uint64) error { return l.manager.ChangeAuth(ctx, version, cmd) },
		conflict: func(text string) error { return &v2auth.Error{Kind: v2auth.Conflict, Text: text} },
	})
	return from.V2, to.V2, err
}

func tryV2(before *v2auth.Table, cmd *v2auth.Command, allow func() error) (*v2auth.Table, error) {
	if allow != nil {
		if err := allow(); err != nil {
			return nil, err
		}
	}
	after, err := before.Apply(cmd)
	if err != nil {
		return nil, err
	}
	if size := len(after.Encode()); size > v2auth.MaxTableBytes && size > len(before.Encode()) {
		return nil, &v2auth.Error{Kind: v2auth.Invalid, Text: fmt.Sprintf(
			"Users and roles would take more than %d bytes. Remove some, or use fewer patterns.", v2auth.MaxTableBytes)}
	}
	return after, nil
}

// ChangeV3 is Change for v3's table. A rejection is a gRPC status. The caller must have seen cluster
// version 2.
func (l *Lease) ChangeV3(ctx context.Context, cmd *v3auth.Command, allow func(*v3auth.Table) error) (*v3auth.Table, error) {
	if cmd.Op == v3auth.OpEnable {
		cmd = &v3auth.Command{Op: cmd.Op, TokenKey: NewTokenKey()}
	}
	_, to, err := l.change(ctx, change{
		try: func(t *membership.AuthTables) (err error) {
			t.V3, err = tryV3(t.V3, cmd, allow)
			return err
		},
		propose:  func(ctx context.Context, version uint64) error { return l.manager.ChangeV3Auth(ctx, version, cmd) },
		conflict: func(text string) error { return status.Error(codes.FailedPrecondition, "etcdserver: auth is "+text) },
	})
	return to.V3, err
}

func tryV3(before *v3auth.Table, cmd *v3auth.Command, allow func(*v3auth.Table) error) (*v3auth.Table, error) {
	if allow != nil {
		if err := allow(before); err != nil {
			return nil, err
		}
	}
	after, err := before.Apply(cmd)
	if err != nil {
		return nil, err
	}
	if err := after.CheckSize(); err != nil && len(after.Encode()) > len(before.Encode()) {
		return nil, err
	}
	return after, nil
}

// NewTokenKey returns a random v3auth.Table.TokenKey.
func NewTokenKey() []byte {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // it never fails
	return key
}

// change commits c and waits until it is in force. It returns the tables also if only the wait fails.
func (l *Lease) change(ctx context.Context, c change) (before, after membership.AuthTables, err error) {
	if before, after, err = l.commit(ctx, c); err != nil {
		return membership.AuthTables{}, membership.AuthTables{}, err
	}
	// While auth is disabled, members hold no leases that could expire. So enabling it needs a
	// confirmation from every member. That goes for the second API too: a member may have missed the first.
	enabling := after.V2.Enabled && !before.V2.Enabled || after.V3.Enabled && !before.V3.Enabled
	limit := duration + clockMargin
	if deadline, ok := ctx.Deadline(); enabling && ok {
		limit = min(l.timeout, max(limit, time.Until(deadline)-responseMargin))
	} else if enabling {
		limit = l.timeout
	}
	unconfirmed, err := l.awaitConfirmations(ctx, after.Version(), limit, before.Enabled())
	if err == nil && enabling && len(unconfirmed) > 0 {
		err = c.conflict(fmt.Sprintf(apierror.PhraseAuthUnconfirmed+" by %s. A member that is stopped enforces it "+
			"when it starts. A member that runs and is cut off still serves its copy of the keys to everybody: reconnect it or stop it.",
			strings.Join(unconfirmed, ", ")))
	}
	return before, after, err
}

// commit tries c on the current tables and proposes it for that version. It starts over if another
// member's change of either table is committed first.
func (l *Lease) commit(ctx context.Context, c change) (before, after membership.AuthTables, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, l.timeout, replica.ErrTimeout)
	defer cancel()
	l.changing <- struct{}{}
	defer func() { <-l.changing }()
	for {
		if before, err = l.Renew(ctx); err != nil {
			return before, after, err
		}
		after = before
		if err = c.try(&after); err != nil || after == before {
			return before, after, err
		}
		if l.Required && before.Enabled() && !after.Enabled() {
			return before, after, c.conflict("always enabled in a cluster with a cluster key")
		}
		if err = c.propose(ctx, before.Version()); !errors.Is(err, membership.ErrAuthOutdated) {
			return before, after, err
		}
	}
}

// awaitConfirmations waits until all members have confirmed a version, or until limit has passed.
// It returns the names of the members that have not confirmed it. leased says that members held leases before the change.
func (l *Lease) awaitConfirmations(ctx context.Context, version uint64, limit time.Duration, leased bool) ([]string, error) {
	timeout, leasesEnd := time.After(limit), time.Now().Add(duration+clockMargin)
	for {
		unconfirmed, changed := l.state.AuthUnconfirmed(version)
		if len(unconfirmed) == 0 {
			// A member that was just removed confirms nothing, but may still serve under its lease.
			if !leased || time.Since(l.state.LastDeparture()) > duration+clockMargin {
				return nil, nil
			}
			timeout = time.After(time.Until(leasesEnd))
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
