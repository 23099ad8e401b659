package trees

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// A load is an optimistic transaction: it reads, plans, and sends one batch that is guarded by what it has read. If the
// guard fails, it starts again.

const (
	// maxAttempts is also how many simultaneous loads are sure to succeed, since one wins each round.
	maxAttempts = 32
	// maxIdleRaces is how many races in a row may leave the plan as it was. They come from a writer that is no
	// deployment, such as a heartbeat, and would go on for ever. So the next weaker guard is used from then on.
	maxIdleRaces = 8
	// maxRacePause is the longest random pause before another attempt.
	maxRacePause = 20 * time.Millisecond

	// exitDrift is the status of --exit-code. No error has it.
	exitDrift = 10
)

// deploy makes the cluster's keys the wanted ones.
func (l *loader) deploy(ctx context.Context, s kvclient.Client, wanted *treefile.Tree) error {
	wanted, err := l.fitIDs(ctx, s, wanted)
	if err != nil {
		return err
	}
	clusterID, err := s.ClusterID(ctx)
	if err != nil {
		return err
	}
	var shown string // the ID of the last plan
	var idleRaces, firstGuard int
	for range maxAttempts {
		p, err := l.plan(ctx, s, wanted)
		if err != nil {
			return err
		}
		id, changesKeys := p.ID(clusterID)
		if id != shown || !changesKeys {
			if id != shown && shown != "" {
				l.app.Warnf("Another client has changed the keys meanwhile, so there is a new plan.")
			}
			if proceed, err := l.present(ctx, p, id, changesKeys); !proceed {
				return err
			}
		}
		if id != shown {
			shown, idleRaces = id, 0
		}
		guards := p.Guards()
		firstGuard = min(firstGuard, len(guards)-1)
		err = l.applyPlan(ctx, s, p, guards[firstGuard:])
		if err == nil {
			l.app.Warnf("Made %s.", cli.Count(plan.Count(p.ByKey()), "change"))
			return nil
		}
		race, raced := errors.AsType[*kvclient.RacedError](err)
		if !raced {
			return err
		}
		idleRaces++
		if idleRaces == maxIdleRaces {
			firstGuard += race.Guard + 1
			idleRaces = 0
		}
		time.Sleep(rand.N(maxRacePause)) //nolint:gosec // jitter
	}
	return fmt.Errorf("nothing was changed, because other clients keep writing to %s; run the command again", cli.Printable(treefile.Below(wanted.Root)))
}

// applyPlan makes the changes. With --plan it skips no key, because nobody has approved the plan without that key.
func (l *loader) applyPlan(ctx context.Context, s kvclient.Client, p *plan.Plan, guards []kvclient.Guard) error {
	if !l.flags.Changed("plan") {
		return apply(ctx, l.app, s, p.InOrder(), kvclient.ApplyOptions{Guards: guards, MaySkip: l.maySkip})
	}
	_, err := applyAndReport(ctx, l.app, s, p.InOrder(), kvclient.ApplyOptions{Guards: guards})
	if err != nil && worthRepeating(ctx, err) { // the rest has another ID
		return fmt.Errorf("%w; review a new plan for the rest with --dry-run", err)
	}
	return err
}

// present shows a plan, and reports whether it is to be carried out.
func (l *loader) present(ctx context.Context, p *plan.Plan, id string, changesKeys bool) (proceed bool, _ error) {
	changes := plan.Count(p.ByKey())
	// The empty directory of a lock is neither drift nor a reason to reject a plan.
	if !changesKeys && (l.exitCode || l.approved != "") {
		changes = 0
	}
	differs := changes > 0 && l.approved != "" && l.approved != id
	var printedID string
	if l.dryRun || differs {
		printedID = id
	}
	if err := cli.Interruptible(ctx, func() error { return l.printPlan(p, changes > 0, printedID) }); err != nil {
		return false, err
	}
	count := cli.Count(changes, "change")
	switch {
	case changes == 0:
		l.app.Warnf("Nothing to change.")
		return false, nil
	case differs:
		return false, errors.New("nothing was changed, because the plan is not the one that was approved: the files or the keys have changed since; review the new plan")
	case l.dryRun:
		l.app.Warnf("Would make %s.", count)
		if l.exitCode {
			return false, cli.Exit(exitDrift)
		}
		return false, nil
	case l.yes, l.approved != "", !l.app.CanConfirm():
		return true, nil
	case !l.app.Confirm(ctx, "Make "+count+"?"):
		return false, cli.Plainf("Nothing was changed.")
	}
	l.approved = id
	return true, nil
}

// printPlan prints the changes if there are any, and the ID unless it is "". In JSON the ID is a field of each change,
// so that every line remains a change.
func (l *loader) printPlan(p *plan.Plan, hasChanges bool, id string) error {
	if hasChanges && !l.quiet {
		style := changeStyle{values: l.style.values, plan: id}
		if err := writeChanges(l.app, p.ByKey(), style); err != nil {
			return err
		}
	}
	if id == "" || (l.app.JSON() && !l.quiet) {
		return nil
	}
	return l.app.Result(map[string]string{"plan": id}, "plan: %s", id)
}
