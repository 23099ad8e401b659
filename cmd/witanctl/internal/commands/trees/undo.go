package trees

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
)

// undoer is the command undo. It plans on the client, so that it also works with servers that have no route for undo.
type undoer struct {
	review
	undo.Request
	skipChanged, partial bool
}

func undoCommand(app *cli.App) *cobra.Command {
	u := &undoer{review: review{app: app}}
	cmd := &cobra.Command{
		Use:   "undo [DIR] INDEX",
		Short: "Revert one change, and keep the later ones",
		Long: `Revert a change that "witanctl changes" lists, and keep all later changes.
INDEX can also be a range such as 812..815, or a list such as 812,815..817.

Without DIR, the whole change is reverted. With DIR, only its keys at and below
DIR are, and a warning tells you if the change has other keys. If it moved a value
into DIR from elsewhere, undo changes nothing, because it would delete the only
copy. Undo the whole change instead, or add --delete-added.

If one of the keys has changed again since, undo names it and changes nothing.
Add --skip-changed to revert the other keys. Keys that had a TTL or a lease are
not restored, and neither are the keys of a deleted directory that had a TTL.
If that leaves nothing to restore, undo fails, unless it has skipped a changed key.

A range without DIR leaves queues, topics, locks, elections and barriers alone.

If some old values are no longer known, undo changes nothing and fails. Add
--partial to restore the others. It then keeps the keys that the change added,
because after a move they are the only copy. --delete-added deletes them anyway.

undo shows its plan first, and asks for confirmation on a terminal. It is safe to
repeat, for example after an interruption. You can also undo an undo.`,
		Example:           "  witanctl undo /app INDEX\n  witanctl undo --dry-run /app 812..815\n  witanctl undo --skip-changed /app INDEX",
		Args:              undoArgs,
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := app.RememberPassword(cmd.Context()); err != nil { // askServer connects a second time
				return err
			}
			return withSpace(app, u.undo)(cmd, args)
		},
	}
	u.write = u.writeSteps
	u.bind(cmd)
	cmd.Flags().BoolVar(&u.skipChanged, "skip-changed", false, "leave keys that have changed since, and revert the others")
	cmd.Flags().BoolVar(&u.WithoutTTL, "without-ttl", false, "restore a deleted or expired directory that had a TTL as a permanent one")
	cmd.Flags().BoolVar(&u.DeleteAdded, "delete-added", false, "delete the keys that the change added, even if they may be the only copy")
	cmd.Flags().BoolVar(&u.partial, "partial", false, "if some old values are no longer known, revert the other keys")
	return cmd
}

// undoArgs answers the bare word with the exit code and the advice that it had before it was a command.
func undoArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cli.Failf(cli.ExitUnknownCommand, "undo needs an index from 'witanctl changes DIR'; to go back by time, see 'witanctl rollback --help'")
	}
	return cobra.RangeArgs(1, 2)(cmd, args)
}

func (u *undoer) undo(ctx context.Context, s kvclient.Client, args []string) error {
	if err := u.parse(s, args); err != nil {
		return err
	}
	source := &exactNames{Source: kvclient.UndoSource(s), layout: u.Layout, root: u.Root}
	change, err := undo.Find(ctx, source, u.Request)
	otherapi.Found(ctx, !errors.Is(err, undo.ErrNoChange))
	if err != nil {
		return u.explain(err)
	}
	p, err := change.Plan(ctx)
	if err != nil {
		return err
	}
	if err := u.checkScope(ctx, change, p); err != nil {
		return err
	}
	if p.Expired != "" && !u.skipChanged {
		return cli.WithHint(fmt.Errorf("nothing was changed, because of later changes of %s", listKeys(p.Conflicts)),
			fmt.Sprintf("%s has expired or was deleted since. To restore its keys, undo the index of the expiry with --without-ttl; see: %s",
				cli.Printable(p.Expired), u.changesCommand()))
	}
	if len(p.Conflicts) > 0 && !u.skipChanged {
		// The advice has no directory for the second undo, which might otherwise revert half of a batch.
		return cli.WithHint(fmt.Errorf("nothing was changed, because of later changes of %s", listKeys(p.Conflicts)),
			fmt.Sprintf("add --skip-changed to revert the other keys. Or first undo the later changes, giving only their %s and no directory; see: %s",
				u.app.IndexName(), u.changesCommand()))
	}
	for _, key := range p.Conflicts {
		u.app.Warnf("Skipped %s", cli.Printable(key))
	}
	if len(p.Expiring) > 0 {
		u.app.Warnf("Keys that would expire again are left alone: %s", listKeys(p.Expiring))
	}
	if p.Lapsed {
		u.app.Warnf("If the TTL of their directory was a mistake, --without-ttl restores it as a permanent one.")
	}
	if len(change.Spared) > 0 {
		u.app.Warnf("A range leaves %s alone, apart from any settings there. To revert the rest, name the directory of the queue or topic.", listKeys(change.Spared))
	}
	incomplete := u.checkLosses(p, source.misnamed)
	if incomplete != nil && !u.dryRun {
		return incomplete
	}
	if len(p.Steps) > 0 || !p.Futile { // otherwise "Nothing to change" would be false
		err = u.carryOut(ctx, s, undoSteps{p.Steps, s.Layout()})
	}
	if _, skipped := errors.AsType[*kvclient.SkippedError](err); skipped { // which --skip-changed has allowed
		u.app.Warnf("Warning: %s.", cli.Message(err))
		err = nil
	}
	return cmp.Or(err, incomplete, u.failIfLeftOut(p))
}

// checkLosses names the keys that cannot be reverted, and fails if there are any, unless --partial allows that.
func (u *undoer) checkLosses(p *undo.Plan, misnamed []string) error {
	if !p.Lossy() && len(misnamed) == 0 {
		return nil
	}
	if len(p.Unknown) > 0 {
		u.app.Warnf("Versions were evicted or forgotten, so the past is no longer known at or below %s", listKeys(p.Unknown))
	}
	if len(misnamed) > 0 {
		u.app.Warnf("Names that are not UTF-8 cannot be read exactly: %s", listKeys(misnamed))
	}
	if len(p.Kept) > 0 {
		u.app.Warnf("Added keys are kept, because they may be the only copy of values that cannot be restored: %s", listKeys(p.Kept))
		u.app.Warnf("To delete them anyway, add --delete-added.")
	}
	if u.partial {
		return nil
	}
	err := cli.Failf(cli.ExitServer, "nothing was changed, because the undo would be incomplete; add --partial to revert the other keys")
	if len(p.Unknown) > 0 {
		return withArchiveHint(u.app, err)
	}
	return err
}

// failIfLeftOut returns the error for a plan that does not do what was asked. Warnings have named the keys and the cure.
func (u *undoer) failIfLeftOut(p *undo.Plan) error {
	switch {
	case p.Futile && len(p.Conflicts) > 0: // which --skip-changed has allowed
		u.app.Warnf("The undo restores no key.")
	case p.Futile:
		return errors.New("the undo restores no key, for the reasons above")
	}
	return nil
}

func (u *undoer) parse(s kvclient.Client, args []string) error {
	u.Layout = kvclient.UndoLayout(s)
	u.Root = u.Layout.All()
	if len(args) == 2 {
		if args[0] == "" { // an unset shell variable must not mean "everything"
			return cli.Usagef("key required; to undo the whole change, give only its %s", u.app.IndexName())
		}
		u.Root = s.Layout().Key(args[0])
	}
	text := args[len(args)-1]
	selection, ok := undo.ParseSelection(text)
	if !ok {
		return cli.Usagef("%q is not the %s of a change; the last argument comes from '%s changes DIR', and is %s",
			text, u.app.IndexName(), u.app.Program(), undo.SelectionForms)
	}
	u.Selection = selection
	return nil
}

func (u *undoer) isWhole() bool { return u.Root == u.Layout.All() }

func (u *undoer) changesCommand() string {
	if u.isWhole() {
		return u.app.Program() + " changes"
	}
	return u.app.Program() + " changes " + cli.ShellQuote(u.Root)
}

// explain words an error of undo.Find.
func (u *undoer) explain(err error) error {
	app := u.app
	if gone, ok := errors.AsType[*undo.GoneError](err); ok {
		var since *time.Time
		if !gone.SinceTime.IsZero() {
			since = &gone.SinceTime
		}
		return withArchiveHint(app, cli.Failf(cli.ExitServer, "no change is known at %s %d; the list is complete only since %s",
			app.IndexName(), gone.Index, formatPoint(app, gone.Since, since)))
	}
	if _, ok := errors.AsType[*undo.TooLargeError](err); ok {
		return cli.Failf(cli.ExitServer, "%v", err)
	}
	switch missing := errors.Is(err, undo.ErrNoChange); {
	case missing && u.isWhole():
		return cli.Usagef("found no change with %s %s; it may be too old for the history of its keys; see: %s",
			app.IndexName(), u.Selection, u.changesCommand())
	case missing:
		return cli.Usagef("%s has no change with %s %s; it may be too old for the history of its keys; see: %s",
			cli.Printable(u.Root), app.IndexName(), u.Selection, u.changesCommand())
	case kvclient.IsDenied(err) && u.isWhole():
		return cli.WithHint(err, fmt.Sprintf("name a directory that you may read, as in: %s undo DIR %s", app.Program(), u.Selection))
	}
	return err
}

func (u *undoer) writeSteps(ctx context.Context, s kvclient.Client, changes iter.Seq[undo.Step]) error {
	err := apply(ctx, u.app, s, changes, kvclient.ApplyOptions{MaySkip: func(undo.Step) bool { return u.skipChanged }})
	if errors.Is(err, kvclient.ErrChanged) && !u.skipChanged {
		return cli.WithHint(err, "if a program keeps writing that key, add --skip-changed")
	}
	return err
}

// undoSteps presents the steps of an undo as a changeSet.
type undoSteps struct {
	steps  []undo.Step
	layout treefile.Layout
}

func (u undoSteps) InOrder() iter.Seq[undo.Step] { return slices.Values(u.steps) }

func (u undoSteps) ByKey() iter.Seq[undo.Step] {
	return slices.Values(slices.SortedStableFunc(u.InOrder(), func(a, b undo.Step) int { return u.layout.Compare(a.Key(), b.Key()) }))
}

// exactNames drops the keys whose names v2's JSON may have garbled, because a write would go to another key.
type exactNames struct {
	undo.Source
	layout   undo.Layout
	root     string
	misnamed []string
}

func (s *exactNames) History(ctx context.Context, q undo.Query, visit func(changelist.Row) error) (undo.Coverage, error) {
	if s.layout == undo.V3 || q.Root != s.root { // nothing beyond the root is going to be written
		return s.Source.History(ctx, q, visit)
	}
	return s.Source.History(ctx, q, func(row changelist.Row) error {
		row.Edits = slices.DeleteFunc(row.Edits, func(e changelist.Edit) bool {
			garbled := strings.Contains(e.Key, "\ufffd")
			if garbled {
				s.misnamed = append(s.misnamed, e.Key)
			}
			return garbled
		})
		return visit(row)
	})
}
