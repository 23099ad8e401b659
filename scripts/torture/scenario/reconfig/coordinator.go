package reconfig

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// killAllOdds means that all members are killed in one round out of this many.
const killAllOdds = 4

var errRejected = errors.New("refused")

// KillCoordinators makes one change per round and kills its coordinator, the member that executes
// it, after a random step. Each change must complete by itself, and its steps must not interleave
// with those of a second change.
func KillCoordinators(ctx context.Context, run *harness.Run, opt Options, rounds int) error {
	return operate(ctx, run, opt, func(o *operator) error {
		return o.repeat(ctx, rounds, func(round int) error { return o.interruptChange(ctx, round) })
	})
}

// change is a membership change in progress, with the plan for interrupting it.
type change struct {
	member  *procs.Member
	add     bool          // otherwise the member is removed
	wasDown bool          // the member was killed before its removal
	since   time.Duration // time of the request
	answer  chan error    // receives the result of the request

	killAtStep     int  // number of the step after which the coordinator is killed
	killAtTransfer bool // kill it earlier if it transfers a leadership
	killAll        bool // kill all other members too
}

func (c *change) name() string {
	if c.add {
		return "add " + c.member.Name
	}
	return "remove " + c.member.Name
}

// interruptChange plays one round.
func (o *operator) interruptChange(ctx context.Context, round int) error {
	c, err := o.drawChange(ctx)
	if err != nil {
		return err
	}
	victim, step, err := o.proposeAndKill(ctx, c)
	if err != nil {
		return err
	}
	what := "killed after " + step.Kind
	if c.killAll {
		what = "all " + what
	}
	o.Logf("%d: %s, %s, step %d, which %s took", round, c.name(), what, c.killAtStep, victim.Name)
	if c.killAll {
		if err := o.restartAll(ctx, c, victim); err != nil {
			return err
		}
	}
	if err := o.recordCommitted(ctx, c); err != nil {
		return err
	}
	second, err := o.proposeSecondChange(ctx, c)
	if err != nil {
		return err
	}
	if err := harness.Sleep(ctx, harness.Between(o.rng, 0, 2*time.Second)+time.Millisecond); err != nil {
		return err
	}
	if err := o.finish(ctx, c, victim, second); err != nil {
		return err
	}
	if err := o.awaitConverged(ctx); err != nil {
		return err
	}
	o.recordChange(what, c.since)
	return nil
}

// drawChange chooses a change that keeps the cluster between its initial and its maximum size.
func (o *operator) drawChange(ctx context.Context) (*change, error) {
	size := len(o.Cluster.Members)
	c := &change{
		add:     size <= o.Config.Members || (size < o.opt.MaxMembers && o.rng.IntN(2) == 0),
		answer:  make(chan error, 1),
		killAll: o.rng.IntN(killAllOdds) == 0,
	}
	steps := 2 * (o.Config.StoreGroups() + 1)
	if c.add {
		m, err := o.Cluster.Add()
		if err != nil {
			return nil, err
		}
		o.Endpoints.Add(m.Client)
		m.Initial, m.State = o.Cluster.Initial(), "existing"
		c.member, steps = m, 3*(o.Config.StoreGroups()+1)
	} else {
		c.member, c.killAtTransfer = o.Cluster.Members[o.rng.IntN(size)], o.rng.IntN(2) == 0
		if size == 5 && o.rng.IntN(2) == 0 { // with fewer members, two kills would lose the quorum
			if err := o.kill(c.member); err != nil {
				return nil, err
			}
			c.wasDown = true
			if err := o.idle(ctx); err != nil {
				return nil, err
			}
		}
	}
	c.killAtStep = 1 + o.rng.IntN(steps)
	return c, nil
}

// propose sends the change to a random member without waiting for the answer.
func (o *operator) propose(ctx context.Context, c *change) {
	c.since = o.Now()
	admin, id := harness.Admin(o.anyMember()), o.ids[c.member]
	go func() {
		var v apiclient.Reply
		var err error
		if c.add {
			v, err = admin.Add(ctx, c.member.Peer)
		} else {
			v, err = admin.Remove(ctx, id)
		}
		if err == nil && v.Status != http.StatusCreated && v.Status != http.StatusNoContent {
			err = fmt.Errorf("%s: %w", v, errRejected)
		}
		c.answer <- err
	}()
}

// proposeAndKill proposes the change, follows the logs, and kills the member that logs the chosen
// step. It returns that member and the step.
func (o *operator) proposeAndKill(ctx context.Context, c *change) (*procs.Member, check.Step, error) {
	var tails []*procs.Tail
	for _, m := range o.Cluster.Members {
		tail, err := m.Tail()
		if err != nil {
			return nil, check.Step{}, err
		}
		tails = append(tails, tail)
	}
	o.propose(ctx, c)
	if o.Config.Kind == procs.Etcd {
		return o.killLeaderSoon(ctx, c)
	}
	soon, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	for taken := 0; ; {
		for _, tail := range tails {
			lines, err := tail.Lines()
			if err != nil {
				return nil, check.Step{}, err
			}
			for _, l := range lines {
				s, ok := parseStep(tail.Member.Name, l)
				if !ok {
					continue
				}
				if taken++; (taken >= c.killAtStep || c.killAtTransfer && s.Kind == "hand over") && tail.Member.Running() {
					return tail.Member, s, o.kill(tail.Member)
				}
			}
		}
		if err := o.handleAnswer(soon, c); err != nil {
			return nil, check.Step{}, err
		}
		if err := harness.Sleep(soon, time.Millisecond); err != nil {
			return nil, check.Step{}, o.NotHealed(ctx, fmt.Errorf("%s took %d steps within %v, not %d",
				c.name(), taken, changeTimeout, c.killAtStep))
		}
	}
}

// handleAnswer handles the answer to the change, if it has arrived. It proposes a rejected change
// again, and starts a member that was added.
func (o *operator) handleAnswer(ctx context.Context, c *change) error {
	select {
	case err := <-c.answer:
		if err != nil {
			o.Logf("  %s: %v", c.name(), err)
			o.Report.Count("changes proposed again", 1)
			if err := harness.Sleep(ctx, 100*time.Millisecond); err != nil {
				return err
			}
			o.propose(ctx, c)
			return nil
		}
		if c.add {
			return c.member.Start()
		}
	default:
	}
	return nil
}

// killLeaderSoon kills the leader a few milliseconds after the request. It is for etcd, which logs
// no steps.
func (o *operator) killLeaderSoon(ctx context.Context, c *change) (*procs.Member, check.Step, error) {
	victim, err := o.Cluster.Leader(ctx, o.Config.Kind)
	if err != nil {
		return nil, check.Step{}, err
	}
	if err := harness.Sleep(ctx, time.Duration(c.killAtStep)*time.Millisecond); err != nil {
		return nil, check.Step{}, err
	}
	if err := o.kill(victim); err != nil || victim == c.member {
		return victim, check.Step{Kind: "some time"}, err
	}
	// etcd accepts no change while a member is down.
	if err := harness.Sleep(ctx, harness.Between(o.rng, 0, 2*time.Second)+time.Millisecond); err != nil {
		return nil, check.Step{}, err
	}
	return victim, check.Step{Kind: "some time"}, o.Restart(ctx, victim)
}

// restartAll kills the remaining members, as a power failure would, and restarts them with the
// victim. A leaving member need not become ready. A joining member is started later, because it may
// need a running cluster to join.
func (o *operator) restartAll(ctx context.Context, c *change, victim *procs.Member) error {
	begin := o.Now()
	down := []*procs.Member{victim}
	for _, m := range o.Cluster.Members {
		if m.Running() {
			down = append(down, m)
			if err := o.kill(m); err != nil {
				return err
			}
		}
	}
	if err := harness.Sleep(ctx, harness.Between(o.rng, 0, 500*time.Millisecond)+time.Millisecond); err != nil {
		return err
	}
	for _, m := range down {
		if c.add && m == c.member {
			continue
		}
		if err := m.Start(); err != nil {
			return err
		}
	}
	soon, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	for _, m := range down {
		if m == c.member {
			continue
		}
		if err := m.Ready(soon); err != nil {
			return o.NotHealed(ctx, err)
		}
	}
	o.outages = append(o.outages, workload.Span{Begin: begin, End: o.Now()})
	return nil
}

// recordCommitted updates the expected membership. A step has been logged, so the change is
// committed.
func (o *operator) recordCommitted(ctx context.Context, c *change) error {
	if o.Config.Kind == procs.Etcd { // the outcome is unknown, so repeat the request
		if c.add {
			return o.requestAdd(ctx, c.member, c.since)
		}
		return o.requestRemove(ctx, c.member, c.since)
	}
	if !c.add {
		o.recordRemoved(c.member, c.since)
		return nil
	}
	soon, cancel := context.WithTimeout(ctx, o.propagateTimeout)
	defer cancel()
	for {
		list, err := harness.Admin(o.anyMember()).Members(soon)
		if id := harness.MemberID(list, c.member); id != "" {
			o.recordAdded(c.member, id, c.since)
			return nil
		}
		if harness.Sleep(soon, 20*time.Millisecond) != nil {
			return o.NotHealed(ctx, fmt.Errorf("%s: a step was taken and no member lists it (%w)", c.name(), err))
		}
	}
}

// finish restarts the victim and waits until the change is complete.
func (o *operator) finish(ctx context.Context, c *change, victim, second *procs.Member) error {
	if victim != c.member && !victim.Running() {
		if err := o.Restart(ctx, victim); err != nil {
			return err
		}
	}
	if err := o.undoSecondChange(ctx, second); err != nil {
		return err
	}
	if c.add {
		if !c.member.Running() {
			if err := c.member.Start(); err != nil {
				return err
			}
		}
		soon, cancel := context.WithTimeout(ctx, harness.StartTimeout)
		defer cancel()
		if err := c.member.Ready(soon); err != nil {
			return o.NotHealed(ctx, err)
		}
		o.attachClients(ctx, c.member)
		return nil
	}
	id := o.removed[len(o.removed)-1]
	if victim == c.member && !c.killAll {
		if err := c.member.Start(); err != nil {
			return err
		}
	}
	if !c.wasDown {
		if err := o.expectExit(ctx, c.member, o.rejectTimeout); err != nil {
			return err
		}
	}
	o.forget(c.member)
	return o.expectGone(ctx, id)
}
