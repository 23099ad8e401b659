package trees

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"path"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/undo"
)

// review implements the steps that load, restore, rollback and undo share: compare, show, confirm, apply.
type review struct {
	app                       *cli.App
	dryRun, yes, quiet, prune bool
	ifUnchanged               bool
	leaveExpiring             bool
	ownPast                   bool // the wanted tree is from this cluster's past
	renumber                  bool // queues and topics may be changed so that they work
	touchContenders           bool // the keys of locks and elections are changed like any other
	unedited                  bool // the nodes are as a cluster had them, so a job with another value is another job

	style  changeStyle
	spared []string // directories whose queues and topics are left alone

	// write makes the confirmed changes, in place of apply.
	write func(context.Context, kvclient.Client, iter.Seq[undo.Step]) error
}

func (r *review) bind(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&r.dryRun, "dry-run", "n", false, "show the changes without making them")
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&r.quiet, "quiet", "q", false, "do not show the changes")
	r.style.bind(cmd)
}

func (r *review) run(ctx context.Context, s kvclient.Client, wanted *treefile.Tree) error {
	wanted, err := r.fitIDs(ctx, s, wanted)
	if err != nil {
		return err
	}
	p, err := r.plan(ctx, s, wanted)
	if err != nil {
		return err
	}
	if (r.ownPast || r.unedited) && plan.Count(p.ByKey()) > 0 {
		r.warnOfParents(ctx, s, wanted)
	}
	var misnamed []string
	if r.ownPast {
		misnamed = p.LeaveMisnamed(ctx, s)
	}
	if isRootUnknown(wanted) && plan.Count(p.ByKey()) == 0 { // the caller fails, and "Nothing to change" would be false
		return nil
	}
	return cmp.Or(r.carryOut(ctx, s, p), failIfMisnamed(misnamed))
}

// plan returns the changes that lead to the wanted tree, without those that the command leaves alone.
func (r *review) plan(ctx context.Context, s kvclient.Client, wanted *treefile.Tree) (*plan.Plan, error) {
	p, err := r.compare(ctx, s, wanted)
	if err != nil {
		return nil, err
	}
	for _, dir := range r.spared {
		if p.LeaveBelow(dir, coord.FitsLayout) > 0 {
			r.app.Warnf("Left %s alone, apart from any settings in it; to roll back a queue or a topic, name its directory.", dir)
		}
	}
	p.LeaveServiceState(!r.ownPast)
	if r.leaveExpiring {
		left, err := p.LeaveExpiring(ctx, s)
		if err != nil {
			return nil, err
		}
		if left > 0 {
			r.app.Warnf("Left %s alone; --expiring includes such keys.", cli.Count(left, "expiring key"))
		}
	}
	if !r.touchContenders {
		if err := leaveContenders(r.app, p); err != nil {
			return nil, err
		}
	}
	if err := r.checkUnchanged(p, wanted); err != nil {
		return nil, err
	}
	p.LeaveUnknown(wanted)
	warnOfUnknown(r.app, "left alone", wanted)
	for _, warning := range p.Spellings {
		r.app.Warnf("Warning: %s.", warning)
	}
	return p, nil
}

// warnOfParents names the nearest missing directory above the tree that may have had a TTL, because writing the tree
// creates it without one. The warning is only advice, so a failed read is not reported.
func (r *review) warnOfParents(ctx context.Context, s kvclient.Client, wanted *treefile.Tree) {
	if s.Layout() != treefile.V2 {
		return
	}
	source := kvclient.UndoSource(s)
	for dir := path.Dir(wanted.Root); len(dir) > 1; dir = path.Dir(dir) {
		if now, err := source.Lookup(ctx, dir, 0); err != nil || now != nil {
			return
		}
		if r.ownPast {
			if then, _ := source.Lookup(ctx, dir, wanted.Index); then != nil && then.TTL == 0 {
				continue
			}
		}
		r.app.Warnf("Warning: %s does not exist, and will be created as a permanent directory, as will any missing parent. "+
			"If it had a TTL, set that again with 'witanctl updatedir --ttl'.", cli.Printable(dir))
		return
	}
}

// changeSet is a plan of any command; see plan.Plan.
type changeSet interface {
	ByKey() iter.Seq[undo.Step]
	InOrder() iter.Seq[undo.Step]
}

// carryOut shows a plan, asks, and makes its changes.
func (r *review) carryOut(ctx context.Context, s kvclient.Client, p changeSet) (err error) {
	changes := plan.Count(p.ByKey())
	if changes == 0 {
		r.app.Warnf("Nothing to change.")
		return nil
	}
	if !r.quiet {
		if err := printChanges(ctx, r.app, p.ByKey(), r.style); err != nil {
			return err
		}
	}
	count := cli.Count(changes, "change")
	if r.dryRun {
		r.app.Warnf("Would make %s.", count)
		return nil
	}
	if !r.yes && !r.app.Confirm(ctx, "Make "+count+"?") {
		return cli.Plainf("Nothing was changed.")
	}
	if r.write != nil {
		err = r.write(ctx, s, p.InOrder())
	} else {
		err = apply(ctx, r.app, s, p.InOrder(), kvclient.ApplyOptions{MaySkip: r.maySkip})
	}
	if err != nil {
		return err
	}
	r.app.Warnf("Made %s.", count)
	return nil
}

func (r *review) maySkip(undo.Step) bool { return !r.ifUnchanged }

func (r *review) compare(ctx context.Context, s kvclient.Client, wanted *treefile.Tree) (*plan.Plan, error) {
	if r.ifUnchanged && wanted.Index == 0 {
		return nil, fmt.Errorf("--if-unchanged needs a file made by '%s dump'", r.app.Program())
	}
	p, err := plan.Compare(ctx, s, wanted, r.prune)
	if kvclient.IsDenied(err) && !r.prune { // the user may still read all that the merge touches
		p, err = plan.Compare(ctx, s, wanted.Narrowed(), false)
	}
	if _, conflict := errors.AsType[*plan.ConflictError](err); conflict {
		return nil, fmt.Errorf("%w; remove it first", err)
	}
	return p, err
}

// checkUnchanged implements --if-unchanged.
func (r *review) checkUnchanged(p *plan.Plan, wanted *treefile.Tree) error {
	if !r.ifUnchanged {
		return nil
	}
	for change := range p.ByKey() {
		if change.Destroys() && change.Old.Index > wanted.Index {
			return fmt.Errorf("%s was written after the dump; see: %s diff %d now %s", change.Key(), r.app.Program(), wanted.Index, cli.ShellQuote(wanted.Root))
		}
	}
	return nil
}

// leaveContenders takes the keys of locks and elections out of a plan, and lists them.
func leaveContenders(app *cli.App, p *plan.Plan) error {
	left, err := p.LeaveContenders()
	for _, key := range left.Live {
		app.Warnf("Left %s alone, because it belongs to a lock or an election that is in use.", cli.Printable(key))
	}
	if len(left.Absent) > 0 {
		app.Warnf("Keys with which a client held or awaited a lock or an election are not created: %s", listKeys(left.Absent))
	}
	return err
}
