package trees

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// copier is cp or mv.
type copier struct {
	app                                       *cli.App
	move, recursive, force, dryRun, nonAtomic bool
}

func cpCommand(app *cli.App) *cobra.Command {
	cp := &copier{app: app, nonAtomic: true}
	cmd := cp.bind(&cobra.Command{
		Use:   "cp SOURCE TARGET",
		Short: "Copy a key or a directory",
		Long: `Copy a key or a directory as it is at one index, with TTLs and hidden keys.
TARGET is the path of the copy. If it ends with a slash, the copy is made inside it.`,
		Example: "  witanctl cp -r /app/staging /app/production\n  witanctl cp --force /defaults/timeout /app/",
	})
	cmd.Flags().BoolVarP(&cp.recursive, "recursive", "r", false, "allow a directory")
	return cmd
}

func mvCommand(app *cli.App) *cobra.Command {
	mv := &copier{app: app, move: true, recursive: true}
	cmd := mv.bind(&cobra.Command{
		Use:   "mv SOURCE TARGET",
		Short: "Move or rename a key or a directory",
		Long: `Move a key or a directory in one atomic batch, with TTLs and hidden keys. TARGET
is the new path. If it ends with a slash, SOURCE is moved inside it.

A batch moves up to about 500 keys or 1 MiB within one group. Other moves need
--non-atomic, which copies everything and then removes each key that is still
unchanged. If that is interrupted, the same command finishes it.`,
		Example: "  witanctl mv /app/db /app/database\n  witanctl mv --non-atomic /app /archive/",
	})
	cmd.Flags().BoolVar(&mv.nonAtomic, "non-atomic", false, "use several batches if one is not enough")
	return cmd
}

func (p *copier) bind(cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction, cmd.RunE = cobra.ExactArgs(2), p.app.CompleteKeys(2), withClient(p.app, p.run)
	cmd.Flags().BoolVarP(&p.force, "force", "f", false, "overwrite keys that have another value")
	cmd.Flags().BoolVarP(&p.dryRun, "dry-run", "n", false, "show the changes and make none")
	return cmd
}

func (p *copier) run(ctx context.Context, c *client.Client, args []string) error {
	from, to := client.CleanKey(args[0]), client.CleanKey(args[1])
	if strings.HasSuffix(args[1], "/") {
		to = path.Join(to, path.Base(from))
	}
	if treefile.Within(to, from) || treefile.Within(from, to) {
		return fmt.Errorf("%s and %s overlap; choose another target", from, to)
	}
	source, err := plan.Read(ctx, c, from, 0)
	switch {
	case err != nil:
		return err
	case len(source.Nodes) == 0:
		return cli.Failf(cli.ExitServer, "%s does not exist; see 'witanctl ls %s'", from, path.Dir(from))
	case source.Nodes[from].Dir && !p.recursive:
		return fmt.Errorf("%s is a directory; add --recursive", from)
	}
	changes, err := p.changes(ctx, c, source, to)
	switch {
	case err != nil:
		return err
	case p.dryRun:
		return printChanges(p.app, changes)
	case p.nonAtomic:
		return apply(ctx, p.app, c, changes)
	}
	err = plan.ApplyAtomically(ctx, c, changes)
	if errors.Is(err, plan.ErrTooLarge) || errors.Is(err, plan.ErrSeveralGroups) {
		return fmt.Errorf("nothing was moved: %w; add --non-atomic to copy first and remove afterwards", err)
	}
	return err
}

func (p *copier) changes(ctx context.Context, c *client.Client, source *treefile.Tree, to string) ([]plan.Change, error) {
	wanted, err := source.Moved(to)
	if err != nil {
		return nil, err
	}
	target, err := plan.Read(ctx, c, to, 0)
	if err != nil {
		return nil, err
	}
	changes, err := plan.Merge(target, wanted)
	if err != nil {
		return nil, fmt.Errorf("%w; remove it first, or end the target with a slash to write inside a directory", err)
	}
	if i := slices.IndexFunc(changes, plan.Change.Destroys); i >= 0 && !p.force {
		return nil, fmt.Errorf("%s exists with another value; add --force to overwrite it", changes[i].Key())
	}
	if p.move {
		changes = append(changes, plan.Replace(source, treefile.New(source.Root))...)
	}
	return changes, nil
}
