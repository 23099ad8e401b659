package authlease

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
)

const requestTimeout = 5 * time.Second

// group simulates a meta group of three members, on the fake clock of a synctest bubble. It always
// has a quorum. A member that is cut off learns nothing, and its requests time out.
type group struct {
	members []*member

	mu    sync.Mutex // guards the fields below, and those of the members
	table membership.AuthTables
	seen  [3]uint64 // the version that each member has confirmed
}

// member is one member's view of the group, and its lease.
type member struct {
	*Lease
	group *group
	id    int

	cut      bool
	delay    time.Duration // of the response to a ReadIndex
	table    membership.AuthTables
	seen     [3]uint64
	changed  chan struct{}
	reads    int
	enforced uint64 // the version that it held when it last called enforce
	before   func() // runs once, before its next change is committed
}

// simulate runs test with a group whose members have started to serve.
func simulate(t *testing.T, enabled bool, test func(*testing.T, *group)) {
	synctest.Test(t, func(t *testing.T) {
		g := &group{table: membership.AuthTables{
			V2: &v2auth.Table{Enabled: enabled, Users: map[string]v2auth.User{v2auth.Root: {Hash: "h", Roles: []string{v2auth.Root}}}},
			V3: &v3auth.Table{Users: map[string]v3auth.User{v3auth.Root: {Roles: []string{v3auth.Root}}}},
		}}
		for id := range g.seen {
			m := &member{group: g, id: id, table: g.table, changed: make(chan struct{})}
			m.Lease = &Lease{
				changing: make(chan struct{}, 1),
				self:     uint64(id), timeout: requestTimeout, readIndex: m.ReadIndex,
				state: m, manager: m, life: lifecycle.New(), epoch: time.Now(),
			}
			g.members = append(g.members, m)
		}
		for _, m := range g.members {
			m.life.Enter(lifecycle.Serving)
			m.OnChange(func() { g.update(func() { m.enforced = m.table.Version() }) })
			go m.Run(t.Context())
		}
		synctest.Wait()
		test(t, g)
	})
}

// advance moves the fake clock, and lets every member do what has become due.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// update runs f under the lock, and then replicates to the members that are connected.
func (g *group) update(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
	for _, m := range g.members {
		if !m.cut && (m.table != g.table || m.seen != g.seen) {
			m.table, m.seen = g.table, g.seen
			close(m.changed)
			m.changed = make(chan struct{})
		}
	}
}

func (m *member) cutOff(cut bool) { m.group.update(func() { m.cut = cut }) }

// request runs f as soon as the member is connected.
func (m *member) request(ctx context.Context, f func()) error {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, replica.ErrTimeout)
	defer cancel()
	for {
		var served bool
		m.group.update(func() {
			if served = !m.cut; served {
				f()
			}
		})
		if served {
			return nil
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (m *member) ReadIndex(ctx context.Context) error {
	var delay time.Duration
	if err := m.request(ctx, func() { m.reads, delay = m.reads+1, m.delay }); err != nil {
		return err
	}
	return pause(ctx, delay)
}

func (m *member) ChangeAuth(ctx context.Context, version uint64, cmd *v2auth.Command) error {
	return m.commit(ctx, version, func(t *membership.AuthTables) (err error) {
		t.V2, err = t.V2.Apply(cmd)
		return err
	})
}

func (m *member) ChangeV3Auth(ctx context.Context, version uint64, cmd *v3auth.Command) error {
	return m.commit(ctx, version, func(t *membership.AuthTables) (err error) {
		t.V3, err = t.V3.Apply(cmd)
		return err
	})
}

func (m *member) commit(ctx context.Context, version uint64, apply func(*membership.AuthTables) error) (result error) {
	if before := m.before; before != nil {
		m.before = nil
		before()
	}
	if err := m.request(ctx, func() {
		if g := m.group; g.table.Version() != version {
			result = membership.ErrAuthOutdated
		} else {
			result = apply(&g.table)
		}
	}); err != nil {
		return err
	}
	return result
}

func (m *member) ConfirmAuth(ctx context.Context, version uint64) error {
	return m.request(ctx, func() {
		if m.enforced < version {
			panic("a version is confirmed before it is enforced")
		}
		m.group.seen[m.id] = version
	})
}

func (m *member) Auth() (t membership.AuthTables) {
	m.group.update(func() { t = m.table })
	return t
}

func (m *member) AuthUnconfirmed(version uint64) (names []string, changed <-chan struct{}) {
	m.group.update(func() {
		for id, seen := range m.seen {
			if seen < version {
				names = append(names, fmt.Sprint("m", id))
			}
		}
		changed = m.changed
	})
	return names, changed
}

func (m *member) Record(id uint64) (r membership.Record, ok bool) {
	m.group.update(func() { r.AuthSeen = m.seen[id] })
	return r, true
}

func (m *member) Changed() (changed <-chan struct{}) {
	m.group.update(func() { changed = m.changed })
	return changed
}

func createRole(name string, patterns ...string) *v2auth.Command {
	return &v2auth.Command{Op: v2auth.OpCreateRole, Name: name, Grant: v2auth.Permissions{Read: patterns}}
}

func (*member) LastDeparture() time.Time { return time.Time{} }
