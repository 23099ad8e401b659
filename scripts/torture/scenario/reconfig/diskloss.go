package reconfig

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// LoseDisks wipes or rolls back the disk of every member once per round. A member must replace
// itself where its flags allow that. Otherwise it must be rejected with advice that works.
func LoseDisks(ctx context.Context, run *harness.Run, opt Options, rounds int) error {
	if run.Config.Kind != procs.Witan {
		return errors.New("etcd has no --initial-cluster-state auto")
	}
	run.Config.SelfReplace = true
	return operate(ctx, run, opt, func(o *operator) error { return o.loseDisks(ctx, rounds) })
}

func (o *operator) loseDisks(ctx context.Context, rounds int) error {
	if err := o.joinUnannounced(ctx); err != nil {
		return err
	}
	kinds := []func(context.Context, *procs.Member) error{o.loseDisk, o.rollBack, o.loseDiskWithoutSelfReplace, o.loseDiskDuringOutage}
	for round := range rounds {
		for n, i := range o.rng.Perm(len(o.Cluster.Members)) {
			if err := o.idle(ctx); err != nil {
				return err
			}
			if err := kinds[(round+n)%len(kinds)](ctx, o.Cluster.Members[i]); err != nil {
				return err
			}
		}
	}
	return o.idle(ctx)
}

// joinUnannounced starts a new member that was not added. It must join by itself.
func (o *operator) joinUnannounced(ctx context.Context) error {
	m, err := o.Cluster.Add()
	if err != nil {
		return err
	}
	o.Endpoints.Add(m.Client)
	m.Initial = o.Cluster.Initial()
	harness.AllowSelfReplace(m)
	o.Logf("%s joins by itself", m.Name)
	since := o.Now()
	if err := o.Restart(ctx, m); err != nil {
		return err
	}
	if err := o.learnID(ctx, m, since); err != nil {
		return err
	}
	o.attachClients(ctx, m)
	if err := o.awaitConverged(ctx); err != nil {
		return err
	}
	o.recordChange("join by itself", since)
	return nil
}

// learnID records the ID that m obtained by itself.
func (o *operator) learnID(ctx context.Context, m *procs.Member, since time.Duration) error {
	list, err := harness.Admin(m).Members(ctx)
	if err != nil {
		return err
	}
	id := harness.MemberID(list, m)
	if id == "" {
		return o.NotHealed(ctx, fmt.Errorf("%s serves and does not list itself", m.Name))
	}
	o.recordAdded(m, id, since)
	return nil
}

// loseDisk kills m and wipes its disk. It must come back under a new ID without an operator.
func (o *operator) loseDisk(ctx context.Context, m *procs.Member) error {
	o.Logf("%s loses its disk", m.Name)
	since, old := o.Now(), o.ids[m]
	if err := o.kill(m); err != nil {
		return err
	}
	if err := m.Wipe(); err != nil {
		return err
	}
	if err := harness.Sleep(ctx, harness.Between(o.rng, 0, 2*time.Second)+time.Millisecond); err != nil {
		return err
	}
	if err := o.restartEmpty(ctx, m, old, since); err != nil {
		return err
	}
	o.recordChange("disk lost", since)
	return nil
}

func (o *operator) restartEmpty(ctx context.Context, m *procs.Member, old string, since time.Duration) error {
	harness.AllowSelfReplace(m)
	if err := o.Restart(ctx, m); err != nil {
		return err
	}
	return o.expectNewID(ctx, m, old, since)
}

// expectNewID checks that m has a new ID and that its old one is removed.
func (o *operator) expectNewID(ctx context.Context, m *procs.Member, old string, since time.Duration) error {
	o.recordRemoved(m, since)
	if err := o.learnID(ctx, m, since); err != nil {
		return err
	}
	if err := o.awaitConverged(ctx); err != nil {
		return err
	}
	return o.expectGone(ctx, old)
}

// rollBack restarts m on an older copy of its data. It must exit with advice instead of taking part.
func (o *operator) rollBack(ctx context.Context, m *procs.Member) error {
	o.Logf("%s is rolled back", m.Name)
	since, old := o.Now(), o.ids[m]
	if err := o.kill(m); err != nil {
		return err
	}
	copied := filepath.Join(o.Config.Dir, m.Name+"."+old+".copy")
	if err := m.Save(copied); err != nil {
		return err
	}
	for range 1 + o.rng.IntN(2) { // let the member get ahead of the copy
		if err := o.Restart(ctx, m); err != nil {
			return err
		}
		if err := o.idle(ctx); err != nil {
			return err
		}
		if err := o.kill(m); err != nil {
			return err
		}
	}
	if err := m.Restore(copied); err != nil {
		return err
	}
	if err := o.expectRejected(ctx, m, "member remove"); err != nil {
		return err
	}
	return o.readmit(ctx, m, old, "rolled back", since)
}

// loseDiskWithoutSelfReplace wipes m and starts it in every cluster state without
// --replace-lost-self. Each time it must exit with advice.
func (o *operator) loseDiskWithoutSelfReplace(ctx context.Context, m *procs.Member) error {
	o.Logf("%s loses its disk and may not replace itself", m.Name)
	since, old := o.Now(), o.ids[m]
	if err := o.kill(m); err != nil {
		return err
	}
	m.Flags = nil
	initial := m.Initial
	for _, state := range []string{"new", "existing", "auto"} {
		if err := m.Wipe(); err != nil {
			return err
		}
		m.State, m.Initial = state, initial
		if state == "existing" {
			m.Initial = o.Cluster.Initial()
		}
		if err := o.expectRejected(ctx, m, "member remove"); err != nil {
			return err
		}
	}
	return o.readmit(ctx, m, old, "disk lost, by hand", since)
}

// readmit follows the advice of a rejected member: remove it, wipe it, add it again and start it.
func (o *operator) readmit(ctx context.Context, m *procs.Member, old, what string, since time.Duration) error {
	if err := o.requestRemove(ctx, m, o.Now()); err != nil {
		return err
	}
	if err := m.Wipe(); err != nil {
		return err
	}
	if err := o.join(ctx, m); err != nil {
		return err
	}
	if err := o.expectGone(ctx, old); err != nil {
		return err
	}
	o.recordChange(what, since)
	return nil
}

// loseDiskDuringOutage kills all members, wipes m, and starts all at once. All must come back.
func (o *operator) loseDiskDuringOutage(ctx context.Context, m *procs.Member) error {
	o.Logf("all are killed, and %s loses its disk", m.Name)
	since, old := o.Now(), o.ids[m]
	for _, each := range o.Cluster.Members {
		o.poller.Restarted(each.ID)
	}
	if err := o.Cluster.Kill(); err != nil {
		return err
	}
	if err := m.Wipe(); err != nil {
		return err
	}
	harness.AllowSelfReplace(m)
	if err := o.Cluster.Start(); err != nil {
		return err
	}
	if err := o.WaitReady(ctx); err != nil {
		return o.NotHealed(ctx, err)
	}
	o.outages = append(o.outages, workload.Span{Begin: since, End: o.Now()})
	if err := o.expectNewID(ctx, m, old, since); err != nil {
		return err
	}
	o.recordChange("all killed, one disk lost", since)
	return nil
}
