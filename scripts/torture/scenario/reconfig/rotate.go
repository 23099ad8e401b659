package reconfig

import (
	"context"
	"net/http"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// Rotate grows the cluster, replaces members one by one, moves one to a new peer URL, and shrinks
// the cluster again. replacements limits the number of replaced members; 0 replaces each once.
func Rotate(ctx context.Context, run *harness.Run, opt Options, replacements int) error {
	return operate(ctx, run, opt, func(o *operator) error { return o.rotate(ctx, replacements) })
}

func (o *operator) rotate(ctx context.Context, replacements int) error {
	for len(o.Cluster.Members) < o.opt.MaxMembers {
		if err := o.grow(ctx); err != nil {
			return err
		}
		if err := o.idle(ctx); err != nil {
			return err
		}
	}
	for n, i := range o.rng.Perm(len(o.Cluster.Members)) {
		if replacements > 0 && n == replacements {
			break
		}
		if err := o.replace(ctx, o.Cluster.Members[i]); err != nil {
			return err
		}
		if err := o.idle(ctx); err != nil {
			return err
		}
	}
	if err := o.move(ctx, o.Cluster.Members[o.rng.IntN(len(o.Cluster.Members))]); err != nil {
		return err
	}
	if err := o.idle(ctx); err != nil {
		return err
	}
	for len(o.Cluster.Members) > o.Config.Members {
		if err := o.remove(ctx, o.Cluster.Members[o.rng.IntN(len(o.Cluster.Members))]); err != nil {
			return err
		}
		if err := o.idle(ctx); err != nil {
			return err
		}
	}
	return nil
}

// grow adds and starts one new member.
func (o *operator) grow(ctx context.Context) error {
	m, err := o.Cluster.Add()
	if err != nil {
		return err
	}
	o.Endpoints.Add(m.Client)
	o.Logf("add %s", m.Name)
	since := o.Now()
	if err := o.join(ctx, m); err != nil {
		return err
	}
	o.recordChange("add", since)
	return nil
}

// replace kills and removes m, wipes its disk, and adds it again under a new ID.
func (o *operator) replace(ctx context.Context, m *procs.Member) error {
	o.Logf("replace %s", m.Name)
	since := o.Now()
	if err := o.kill(m); err != nil {
		return err
	}
	if err := harness.Sleep(ctx, harness.Between(o.rng, 0, time.Second)+time.Millisecond); err != nil {
		return err
	}
	old := o.ids[m]
	if err := o.requestRemove(ctx, m, o.Now()); err != nil {
		return err
	}
	if o.rng.IntN(2) == 0 { // first restart it on its old data
		if err := o.expectStillRemoved(ctx, m); err != nil {
			return err
		}
	}
	if err := m.Wipe(); err != nil {
		return err
	}
	if err := o.expectGone(ctx, old); err != nil {
		return err
	}
	if err := o.join(ctx, m); err != nil {
		return err
	}
	o.recordChange("replace", since)
	return nil
}

// move gives m a new peer URL, which m must keep and the others must learn.
func (o *operator) move(ctx context.Context, m *procs.Member) error {
	o.Logf("move %s", m.Name)
	since := o.Now()
	if err := o.kill(m); err != nil {
		return err
	}
	if err := o.Cluster.Move(m); err != nil {
		return err
	}
	err := o.retry(ctx, "update", func(ctx context.Context) (bool, apiclient.Reply, error) {
		v, err := harness.Admin(o.anyMember()).Update(ctx, o.ids[m], m.Peer)
		return err == nil && v.Status == http.StatusNoContent, v, err
	})
	if err != nil {
		return err
	}
	if err := o.Restart(ctx, m); err != nil {
		return err
	}
	if err := o.awaitConverged(ctx); err != nil {
		return err
	}
	o.recordChange("move", since)
	return nil
}

// remove removes a running member. Its process must exit by itself, and so must a new process on
// the same data.
func (o *operator) remove(ctx context.Context, m *procs.Member) error {
	o.Logf("remove %s", m.Name)
	since, id := o.Now(), o.ids[m]
	if err := o.requestRemove(ctx, m, o.Now()); err != nil {
		return err
	}
	if err := o.expectExit(ctx, m, o.exitTimeout); err != nil {
		return err
	}
	if err := o.expectStillRemoved(ctx, m); err != nil {
		return err
	}
	o.forget(m)
	if err := o.expectGone(ctx, id); err != nil {
		return err
	}
	if err := o.awaitConverged(ctx); err != nil {
		return err
	}
	o.recordChange("remove", since)
	return nil
}
