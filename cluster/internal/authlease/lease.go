// Package authlease lets a member authorize requests from its local copy of the users and roles,
// without ever granting a permission whose revocation has been acknowledged.
//
// While either API has auth enabled, a member trusts its copy of both tables only under a lease, which
// runs from the start of its last successful ReadIndex or poll of the voters. A change is acknowledged when every member has
// confirmed it, or when all leases from before the change have expired.
package authlease

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/util/beat"
)

// These times are constants because all members must agree on them. While a member is down, a change
// takes duration plus clockMargin, which is within etcdctl's timeout of 2 s.
const (
	duration      = 1500 * time.Millisecond
	clockMargin   = 100 * time.Millisecond // for clocks that run at different rates
	renewInterval = 300 * time.Millisecond
)

// state is this member's copy of the meta group: a *membership.State.
type state interface {
	Auth() membership.AuthTables
	AuthUnconfirmed(version uint64) (names []string, changed <-chan struct{})
	LastDeparture() time.Time
	Record(member uint64) (membership.Record, bool)
	Changed() <-chan struct{}
}

// manager proposes to the meta group: a *membership.Manager.
type manager interface {
	ChangeAuth(ctx context.Context, version uint64, cmd *v2auth.Command) error
	ChangeV3Auth(ctx context.Context, version uint64, cmd *v3auth.Command) error
	ConfirmAuth(ctx context.Context, version uint64) error
}

// Lease is one member's access to the users and roles. It is safe for concurrent use.
type Lease struct {
	// Required rejects a change that would leave both APIs without auth. Set it before the first use.
	Required bool

	self    uint64        // this member's id
	timeout time.Duration // of a request to the meta group
	state   state
	manager manager
	life    *lifecycle.State
	members *membership.Manager
	meta    *replica.Replica
	boots   uint64 // this member's boot count

	// readIndex returns when state has every change that was committed before the call.
	readIndex func(context.Context) error

	epoch time.Time
	end   atomic.Int64 // expiry of the lease, in nanoseconds since epoch

	applied atomic.Uint64 // state has the log of the meta group at least up to this index

	copied  atomic.Pointer[membership.AuthTables] // the newest that a leader has posted; may be nil
	fetched atomic.Int64                          // when they were last asked for, in nanoseconds since epoch

	// enforceMu serializes the calls of enforcers, and the writes of copied. It comes before their locks.
	enforceMu sync.Mutex

	// changing serializes this member's changes, which would otherwise outdate each other. It is
	// held during proposals, so it comes before all other locks, and is no sync.Mutex, which would stop a test's clock.
	changing chan struct{}

	enforcers  sync.Map // the keys are the *func() of OnChange
	extensions sync.Map // from the *context.CancelCauseFunc of each waiting call of Current to its start, since epoch
}

// New returns an expired lease on the table that m manages.
func New(m *membership.Manager) *Lease {
	l := &Lease{
		changing: make(chan struct{}, 1),
		self:     m.MetaGroup.Self, timeout: m.MetaGroup.Timeout, members: m,
		state: m.State, manager: m, life: m.Life, meta: m.MetaGroup, boots: m.Identity.Boots, epoch: time.Now(),
	}
	l.readIndex = l.readMeta
	return l
}

// Current returns the users and roles with every change acknowledged so far. It waits only if the
// lease has expired, and then needs a quorum.
func (l *Lease) Current(ctx context.Context) (membership.AuthTables, error) {
	if t, current := l.Local(); current {
		return t, nil
	}
	ctx, cancel := context.WithCancelCause(ctx) // another renewal may end first
	defer cancel(nil)
	l.extensions.Store(&cancel, time.Since(l.epoch))
	defer l.extensions.Delete(&cancel)
	t, err := l.Renew(ctx)
	if errors.Is(context.Cause(ctx), errCovered) {
		return l.tables(), nil
	}
	return t, err
}

// errCovered ends the wait of a call of Current that began within a lease. That lease may be over by now.
var errCovered = errors.New("cluster: the lease on the users and roles was extended")

// CurrentVersion returns the version of the tables of Current.
func (l *Lease) CurrentVersion(ctx context.Context) (uint64, error) {
	t, err := l.Current(ctx)
	if err != nil {
		return 0, err
	}
	return t.Version(), nil
}

// LocalVersion returns the version of the tables of Local.
func (l *Lease) LocalVersion() (version uint64, current bool) {
	t, current := l.Local()
	return t.Version(), current
}

// Local returns the local users and roles without waiting. The caller must not grant anything from
// them unless current is true.
func (l *Lease) Local() (t membership.AuthTables, current bool) {
	end := l.end.Load() // load this first: a lease does not cover a table that was read earlier
	t = l.tables()
	return t, !t.Enabled() || time.Since(l.epoch) < time.Duration(end)
}

// Renew extends the lease with a linearizable read of the users and roles. If calls race, the
// earlier expiry may be stored, which only shortens the lease.
func (l *Lease) Renew(ctx context.Context) (membership.AuthTables, error) {
	begun := time.Since(l.epoch)
	if err := l.readIndex(ctx); err != nil {
		return membership.AuthTables{}, err
	}
	l.extend(begun)
	return l.state.Auth(), nil
}

// extend records that the tables have every change that was committed at a time since epoch.
func (l *Lease) extend(from time.Duration) {
	l.end.Store(max(l.end.Load(), int64(from+duration)))
	for cancel, begun := range l.extensions.Range {
		if begun.(time.Duration) < from+duration {
			(*cancel.(*context.CancelCauseFunc))(errCovered)
		}
	}
}

// OnChange registers enforce, which must end the watches that a change has forbidden, and must not
// block. A call that has begun may outlast remove.
func (l *Lease) OnChange(enforce func()) (remove func()) {
	l.enforcers.Store(&enforce, nil)
	return func() { l.enforcers.Delete(&enforce) }
}

func (l *Lease) enforceLocked() {
	for enforce := range l.enforcers.Range {
		(*enforce.(*func()))()
	}
}

// Run keeps the lease alive while auth is enabled, until ctx ends. After a change, whether by a log entry
// or by a snapshot, it calls the functions of OnChange, and then confirms the change. A renewal or
// confirmation that fails is repeated in the next round.
func (l *Lease) Run(ctx context.Context) {
	select {
	case <-l.life.Entered(lifecycle.Serving):
	case <-ctx.Done():
		return
	}
	for enforced := uint64(0); ctx.Err() == nil; {
		changed := l.state.Changed()
		t := l.state.Auth()
		if t.Version() != enforced {
			l.enforceMu.Lock()
			l.enforceLocked()
			l.enforceMu.Unlock()
			enforced = t.Version()
		}
		var again <-chan time.Time
		if self, ok := l.state.Record(l.self); ok && self.AuthSeen < t.Version() {
			again = time.After(renewInterval)
			_ = l.manager.ConfirmAuth(ctx, t.Version())
		}
		if t.Enabled() {
			again = beat.Next(renewInterval)
			_, _ = l.Renew(ctx)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}
