package trees

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

// copier is cp or mv.
type copier struct {
	app                                       *cli.App
	move, recursive, force, dryRun, nonAtomic bool
	style                                     changeStyle
}

func cpCommand(app *cli.App) *cobra.Command {
	cp := &copier{app: app, nonAtomic: true}
	cmd := cp.bind(&cobra.Command{
		Use:   "cp SOURCE TARGET",
		Short: "Copy a key or a directory",
		Long: `Copy a key or a directory from a consistent snapshot, including TTLs and hidden
keys. TARGET is the path of the copy. If TARGET ends with a slash, the copy is
created inside that directory. In v3, each copy is attached to the same lease as
its original. Locks and elections are not copied.`,
		Example: "  witanctl cp -r /app/staging /app/production\n  witanctl cp --force /defaults/timeout /app/",
	})
	cmd.Flags().BoolVarP(&cp.recursive, "recursive", "r", false, "copy a directory and everything below it")
	return cmd
}

func mvCommand(app *cli.App) *cobra.Command {
	mv := &copier{app: app, move: true, recursive: true}
	cmd := mv.bind(&cobra.Command{
		Use:   "mv SOURCE TARGET",
		Short: "Move or rename a key or a directory",
		Long: `Move a key or a directory in one atomic batch, including TTLs and hidden keys.
TARGET is the new path. If TARGET ends with a slash, SOURCE is moved into that
directory. Locks and elections that are in use stay where they are.

An atomic move is limited to about 1 MiB. In v2, it can include about 500 keys,
within one Raft group. In v3, the number of keys is limited to half of the
server's --max-txn-ops, which gives 64 by default.

For other moves, pass --non-atomic. It copies everything first, and then removes
each source key that has not changed in the meantime. If the move is interrupted,
run the same command again to finish it.`,
		Example: "  witanctl mv /app/db /app/database\n  witanctl mv --non-atomic /app /archive/",
	})
	cmd.Flags().BoolVar(&mv.nonAtomic, "non-atomic", false, "use several batches if one is not enough")
	return cmd
}

func (p *copier) bind(cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction, cmd.RunE = cobra.ExactArgs(2), p.app.CompleteKeys(2), withSpace(p.app, p.run)
	cmd.Flags().BoolVarP(&p.force, "force", "f", false, "overwrite existing keys that have a different value")
	cmd.Flags().BoolVarP(&p.dryRun, "dry-run", "n", false, "show the changes without applying them")
	p.style.bind(cmd)
	return cmd
}

func (p *copier) run(ctx context.Context, s kvclient.Client, args []string) error {
	from, to := s.Layout().Key(args[0]), s.Layout().Key(args[1])
	if from == "" || to == "" {
		return cli.Usagef("SOURCE and TARGET must not be empty")
	}
	if strings.HasSuffix(args[1], "/") {
		to = s.Layout().Key(treefile.Below(to) + treefile.LastName(strings.TrimSuffix(from, "/")))
	}
	if treefile.Within(to, from) || treefile.Within(from, to) {
		return fmt.Errorf("%s and %s overlap; choose another target", from, to)
	}
	source, err := plan.Read(ctx, s, from, plan.ReadOptions{MarkContenders: true})
	otherapi.Found(ctx, err != nil || source.Len() > 0)
	switch {
	case err != nil:
		return err
	case source.Len() == 0 && p.app.V3():
		return cli.Failf(cli.ExitServer, "there is no v3 key at or below %q", from)
	case source.Len() == 0:
		return cli.Failf(cli.ExitServer, "%s does not exist; see: witanctl ls %s", from, cli.ShellQuote(path.Dir(from)))
	case (source.At(0).Dir || source.At(source.Len()-1).Key != from) && !p.recursive:
		return fmt.Errorf("%s is a directory; add --recursive", from)
	}
	var doubtful doubtfulNames
	for n := range source.All() {
		doubtful.note(s, n.Key)
	}
	if err := doubtful.check(ctx, s, 0); err != nil {
		return err
	}
	writes, err := p.writes(ctx, s, source, to)
	if err != nil {
		return err
	}
	if !p.move {
		source = treefile.New(s.Layout(), from)
	}
	removals := plan.Replace(source, treefile.New(s.Layout(), from))
	if err := leaveContenders(p.app, removals); err != nil {
		return err
	}
	changes := concat(writes.InOrder(), removals.InOrder())
	switch {
	case p.dryRun && from < to:
		return printChanges(ctx, p.app, concat(removals.ByKey(), writes.ByKey()), p.style)
	case p.dryRun:
		return printChanges(ctx, p.app, concat(writes.ByKey(), removals.ByKey()), p.style)
	case p.nonAtomic:
		// A move that skipped a write would remove the only copy of that value.
		return apply(ctx, p.app, s, changes, kvclient.ApplyOptions{MaySkip: func(c undo.Step) bool { return !p.move || c.New == nil }})
	}
	err = kvclient.ApplyAtomically(ctx, s, changes)
	if errors.Is(err, kvclient.ErrTooLarge) || errors.Is(err, kvclient.ErrSeveralGroups) {
		return fmt.Errorf("nothing was moved: %w; add --non-atomic to copy first and remove afterwards", err)
	}
	return err
}

// writes returns the plan that copies source to the path to.
func (p *copier) writes(ctx context.Context, s kvclient.Client, source *treefile.Tree, to string) (*plan.Plan, error) {
	wanted, err := source.Moved(to)
	if err != nil {
		return nil, err
	}
	writes, err := plan.Compare(ctx, s, wanted, false)
	if _, conflict := errors.AsType[*plan.ConflictError](err); conflict {
		return nil, fmt.Errorf("%w; remove it first, or end the target with a slash to write inside a directory", err)
	}
	if err != nil {
		return nil, err
	}
	if err := leaveContenders(p.app, writes); err != nil || p.force {
		return writes, err
	}
	for change := range writes.ByKey() {
		if change.Destroys() {
			return nil, fmt.Errorf("%s exists with another value; add --force to overwrite it", change.Key())
		}
	}
	return writes, nil
}

func concat(parts ...iter.Seq[undo.Step]) iter.Seq[undo.Step] {
	return func(yield func(undo.Step) bool) {
		for _, part := range parts {
			for change := range part {
				if !yield(change) {
					return
				}
			}
		}
	}
}
