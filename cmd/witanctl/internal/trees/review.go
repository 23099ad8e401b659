package trees

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// review implements the steps that load, restore and rollback share: compare, show, confirm, apply.
type review struct {
	app                       *cli.App
	dryRun, yes, quiet, prune bool
	ifUnchanged               bool
}

func (r *review) bind(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&r.dryRun, "dry-run", "n", false, "show the changes and make none")
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask on a terminal")
	cmd.Flags().BoolVarP(&r.quiet, "quiet", "q", false, "do not show the changes")
}

func (r *review) run(ctx context.Context, c *client.Client, wanted *treefile.Tree) error {
	changes, err := r.compare(ctx, c, wanted)
	if err != nil {
		return err
	}
	if len(changes) == 0 {
		r.app.Warnf("Nothing to change.")
		return nil
	}
	if !r.quiet {
		if err := printChanges(r.app, changes); err != nil {
			return err
		}
	}
	count := cli.Count(len(changes), "change")
	if r.dryRun {
		r.app.Warnf("Would make %s.", count)
		return nil
	}
	if !r.yes && !r.app.Confirm(ctx, "Make "+count+"?") {
		return cli.Plainf("Nothing was changed.")
	}
	if err := apply(ctx, r.app, c, changes); err != nil {
		return err
	}
	r.app.Warnf("Made %s.", count)
	return nil
}

func (r *review) compare(ctx context.Context, c *client.Client, wanted *treefile.Tree) (changes []plan.Change, err error) {
	if r.ifUnchanged && wanted.Index == 0 {
		return nil, errors.New("--if-unchanged needs a file made by 'witanctl dump'")
	}
	current, err := plan.Read(ctx, c, wanted.Root, 0)
	if err != nil {
		return nil, err
	}
	if r.prune {
		changes = plan.Replace(current, wanted)
	} else if changes, err = plan.Merge(current, wanted); err != nil {
		return nil, fmt.Errorf("%w; remove it first", err)
	}
	for _, change := range changes {
		if r.ifUnchanged && change.Destroys() && change.Old.Index > wanted.Index {
			return nil, fmt.Errorf("%s was written after the dump; see 'witanctl diff %d now %s'", change.Key(), wanted.Index, wanted.Root)
		}
	}
	return changes, nil
}

// apply is plan.Apply with a progress line. Its error includes the progress made.
func apply(ctx context.Context, app *cli.App, c *client.Client, changes []plan.Change) error {
	progress := app.Progress()
	defer progress.Clear()
	done, err := plan.Apply(ctx, c, changes, func(done int) { progress.Updatef("%d of %d changes", done, len(changes)) })
	if err != nil {
		return fmt.Errorf("%w; stopped after %d of %s; run the command again for the rest", err, done, cli.Count(len(changes), "change"))
	}
	return nil
}
