package authlease

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
)

// The promise of the package, while members are cut off and responses are slow at random.
func TestNoMemberTrustsATableOlderThanAnAcknowledgedChange(t *testing.T) {
	for seed := range uint64(10) {
		simulate(t, true, func(t *testing.T, g *group) {
			random := rand.New(rand.NewPCG(seed, 0))
			for i := range 30 {
				for _, m := range g.members[1:] {
					advance(time.Duration(random.IntN(500)) * time.Millisecond)
					g.update(func() { m.cut, m.delay = random.IntN(2) == 0, time.Duration(random.IntN(3))*duration/3 })
				}
				_, after, err := g.members[0].Change(t.Context(), createRole(fmt.Sprint(i)), nil)
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				for _, m := range g.members {
					if table, current := m.Local(); current && table.Version() < after.Version {
						t.Fatalf("seed %d: member %d trusts version %d after %d", seed, m.id, table.Version(), after.Version)
					}
				}
			}
		})
	}
}

func TestLeaseRunsFromTheStartOfTheRead(t *testing.T) {
	simulate(t, true, func(t *testing.T, g *group) {
		m := g.members[0]
		g.update(func() { m.delay = time.Second })
		advance(renewInterval) // a read starts, and its response is on the way
		m.cutOff(true)
		advance(duration - 1)
		if _, current := m.Local(); !current {
			t.Error("the lease has ended early")
		}
		advance(1)
		if _, current := m.Local(); current {
			t.Error("the lease has outlasted its duration")
		}
		if table, err := m.Current(t.Context()); table.V2 != nil || !errors.Is(err, replica.ErrTimeout) {
			t.Errorf("without a lease or a quorum: %v, %v", table, err)
		}
		m.cutOff(false)
		if _, err := m.Current(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestRequestsNeedNoReadOfTheirOwn(t *testing.T) {
	const span = time.Minute
	for enabled, want := range map[bool]int{false: 0, true: 1 + int(span/renewInterval)} {
		simulate(t, enabled, func(t *testing.T, g *group) {
			m := g.members[0]
			for range span / time.Second {
				advance(time.Second)
				if _, err := m.Current(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			g.update(func() {
				if m.reads != want {
					t.Errorf("enabled %v: %d reads, want %d", enabled, m.reads, want)
				}
			})
		})
	}
}

func TestChangeWaitsOnlyForAbsentMembers(t *testing.T) {
	enable := &v2auth.Command{Op: v2auth.OpEnable}
	for name, c := range map[string]struct {
		enabled, cut bool
		cmd          *v2auth.Command
		wait         time.Duration
		rejection    string
	}{
		"all confirm":               {true, false, createRole("r"), 0, ""},
		"one lease must run out":    {true, true, createRole("r"), duration + clockMargin, ""},
		"all confirm enabling":      {false, false, enable, 0, ""},
		"enabling is not confirmed": {false, true, enable, requestTimeout, "enabled, but not confirmed by m2."},
	} {
		simulate(t, c.enabled, func(t *testing.T, g *group) {
			g.members[2].cutOff(c.cut)
			start := time.Now()
			before, after, err := g.members[0].Change(t.Context(), c.cmd, nil)
			if before.Version != 0 || after.Version != 1 || time.Since(start) != c.wait {
				t.Errorf("%s: from version %d to %d in %v, want %v", name, before.Version, after.Version, time.Since(start), c.wait)
			}
			if c.rejection == "" && err != nil || c.rejection != "" && !isRejection(err, v2auth.Conflict, c.rejection) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func isRejection(err error, kind v2auth.Kind, start string) bool {
	e, ok := errors.AsType[*v2auth.Error](err)
	return ok && e.Kind == kind && strings.HasPrefix(e.Text, start)
}

func TestChangeIsNotAcknowledgedIfItsWaitIsCutShort(t *testing.T) {
	for _, want := range []error{context.Canceled, replica.ErrStopped} {
		simulate(t, true, func(t *testing.T, g *group) {
			m := g.members[0]
			g.members[2].cutOff(true)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			if errors.Is(want, replica.ErrStopped) {
				stop = func() { m.life.Enter(lifecycle.Closing) }
			}
			time.AfterFunc(duration/2, stop)
			if _, _, err := m.Change(ctx, createRole("r"), nil); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		})
	}
}

func TestOvertakenChangeIsTriedOnTheNewTable(t *testing.T) {
	simulate(t, true, func(t *testing.T, g *group) {
		m := g.members[0]
		overtake := func(name string) {
			m.before = func() {
				if _, _, err := g.members[1].Change(t.Context(), createRole(name), nil); err != nil {
					t.Error(err)
				}
			}
		}
		overtake("a")
		if before, after, err := m.Change(t.Context(), createRole("b"), nil); err != nil || len(before.Roles) != 1 || len(after.Roles) != 2 {
			t.Errorf("from %+v to %+v: %v", before, after, err)
		}
		overtake("c")
		if _, _, err := m.Change(t.Context(), createRole("c"), nil); !isRejection(err, v2auth.Conflict, "Role c already exists") {
			t.Errorf("the same role twice: %v", err)
		}
	})
}

// With auth off no renewal runs that would bring the next round.
func TestFailedConfirmationIsRepeated(t *testing.T) {
	simulate(t, false, func(t *testing.T, g *group) {
		m := g.members[2]
		g.update(func() {
			g.table.V2 = &v2auth.Table{Version: 1}
			m.table, m.seen, m.cut = g.table, [3]uint64{1, 1, 0}, true // its last news before it is cut off
			close(m.changed)
			m.changed = make(chan struct{})
		})
		advance(2*requestTimeout + time.Second)
		m.cutOff(false)
		advance(renewInterval)
		if names, _ := g.members[0].AuthUnconfirmed(1); names != nil {
			t.Errorf("%v have not confirmed", names)
		}
	})
}

func TestOversizedTableMayOnlyShrink(t *testing.T) {
	simulate(t, true, func(t *testing.T, g *group) {
		m, huge := g.members[0], strings.Repeat("/", v2auth.MaxTableBytes)
		if _, _, err := m.Change(t.Context(), createRole("huge", huge), nil); !isRejection(err, v2auth.Invalid, "Users and roles would take more") {
			t.Errorf("a huge role: %v", err)
		}
		g.update(func() {
			g.table.V2 = &v2auth.Table{Version: 1, Roles: map[string]v2auth.Permissions{"huge": {Read: []string{huge}}, "small": {}}}
		})
		if _, _, err := m.Change(t.Context(), &v2auth.Command{Op: v2auth.OpDeleteRole, Name: "small"}, nil); err != nil {
			t.Errorf("shrinking: %v", err)
		}
	})
}

var enableV3 = &v3auth.Command{Op: v3auth.OpEnable}

func TestLeaseRunsForTheV3APIAlone(t *testing.T) {
	simulate(t, false, func(t *testing.T, g *group) {
		m, cut := g.members[0], g.members[2]
		if table, err := m.ChangeV3(t.Context(), enableV3, nil); err != nil || len(table.TokenKey) != 32 {
			t.Fatalf("enabling: %v", err)
		}
		advance(2 * duration)
		if _, current := cut.Local(); !current {
			t.Error("the lease is not renewed")
		}
		cut.cutOff(true)
		if _, err := m.ChangeV3(t.Context(), &v3auth.Command{Op: v3auth.OpAddRole, Role: "r"}, nil); err != nil {
			t.Fatal(err)
		}
		if _, current := cut.Local(); current {
			t.Error("a member trusts its tables without an acknowledged change")
		}
	})
}

func TestCallerLearnsWhoHasNotConfirmedBeforeItsDeadline(t *testing.T) {
	simulate(t, false, func(t *testing.T, g *group) {
		g.members[2].cutOff(true)
		ctx, cancel := context.WithTimeout(t.Context(), requestTimeout)
		defer cancel()
		_, err := g.members[0].ChangeV3(ctx, enableV3, nil)
		if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), "auth is enabled, but not confirmed by m2.") || ctx.Err() != nil {
			t.Errorf("got %v, with a context that has %v", err, ctx.Err())
		}
	})
}

func TestOnlyOneAPIIsEnabledFirst(t *testing.T) {
	errSecond := errors.New("the other API has auth enabled")
	first := func(m *member) error {
		if tables, _ := m.Local(); tables.Enabled() {
			return errSecond
		}
		return nil
	}
	enable := [2]func(context.Context, *member) error{
		func(ctx context.Context, m *member) error {
			_, _, err := m.Change(ctx, &v2auth.Command{Op: v2auth.OpEnable}, func() error { return first(m) })
			return err
		},
		func(ctx context.Context, m *member) error {
			_, err := m.ChangeV3(ctx, enableV3, func(*v3auth.Table) error { return first(m) })
			return err
		},
	}
	for slow := range enable {
		simulate(t, false, func(t *testing.T, g *group) {
			var overtaking error
			g.members[0].before = func() { overtaking = enable[1-slow](t.Context(), g.members[1]) }
			if err := enable[slow](t.Context(), g.members[0]); overtaking != nil || !errors.Is(err, errSecond) {
				t.Errorf("v%d has got %v, and the other %v", slow+2, err, overtaking)
			}
		})
	}
}

func TestOversizedV3TableMayOnlyShrink(t *testing.T) {
	simulate(t, false, func(t *testing.T, g *group) {
		m, huge := g.members[0], v3auth.Role{Permissions: []v3auth.Permission{{Key: make([]byte, v3auth.MaxTableBytes*3/4)}}}
		g.update(func() {
			g.table.V3 = &v3auth.Table{Version: 1, Roles: map[string]v3auth.Role{"huge": huge, "small": {}}}
		})
		_, err := m.ChangeV3(t.Context(), &v3auth.Command{Op: v3auth.OpAddRole, Role: "more"}, nil)
		if status.Code(err) != codes.InvalidArgument {
			t.Errorf("growing: %v", err)
		}
		if _, err := m.ChangeV3(t.Context(), &v3auth.Command{Op: v3auth.OpDeleteRole, Role: "small"}, nil); err != nil {
			t.Errorf("shrinking: %v", err)
		}
	})
}
