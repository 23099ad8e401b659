package trees

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

func dumpCommand(app *cli.App) *cobra.Command {
	var asYAML bool
	var at cli.Point[uint64]
	cmd := &cobra.Command{
		Use:   "dump [DIR]",
		Short: "Export a tree as JSON or YAML, which load can import",
		Long: `Print a consistent snapshot of a tree, including TTLs, empty directories and
hidden keys, except the records of service instances that are down. Values that
are not valid UTF-8 are encoded in base64. Such a name makes a v2 dump fail.

A v3 dump lists each key under its exact name, with its lease and the lease's
remaining seconds. Keys that are not valid UTF-8 are also encoded in base64.`,
		Example:           "  witanctl dump > all.json\n  witanctl dump --yaml /app > app.yaml\n  witanctl v3 dump > v3.json",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			root := rootArg(s, args, 0)
			if err := at.Resolve(ctx, app, s, root); err != nil {
				return err
			}
			kvclient.WarnOfMoment(ctx, app, s, root, at)
			return cli.Interruptible(ctx, func() error {
				return dump(ctx, app, s, treefile.NewDumpWriter(app.Stdout, s.Layout(), root, asYAML), root, at.Number)
			})
		}),
	}
	cmd.Flags().BoolVar(&asYAML, "yaml", false, "write YAML instead of JSON")
	at.Bind(cmd.Flags(), "at-index")
	return cmd
}

func dump(ctx context.Context, app *cli.App, s kvclient.Client, w *treefile.DumpWriter, root string, at uint64) error {
	ordered := treefile.ListOrder[treefile.Node]{Visit: w.Add}
	found := false
	var unknown []string
	var doubtful doubtfulNames
	whole := func() error { // an incomplete dump could be loaded with --prune
		if len(unknown) == 0 {
			return nil
		}
		return cli.Failf(cli.ExitServer, "%d: the past of some keys is no longer known, at or below: %s; dump another directory, or see the known keys with: %s tree --at %d %s",
			int(client.ErrHistoryCleared), cli.Printable(strings.Join(unknown, ", ")), app.Program(), at, cli.ShellQuote(root))
	}
	index, err := s.Walk(ctx, root, kvclient.WalkOptions{At: at, Hidden: true, TTLs: true, MarkContenders: true, Unknown: &unknown}, func(n treefile.Node) error {
		if err := whole(); err != nil {
			return err
		}
		if s.Layout() == treefile.V2 && service.IsDownKey(n.Key) {
			return nil
		}
		doubtful.note(s, n.Key)
		found = found || !n.Dir
		return ordered.Add(n.Key, n.Value, n)
	})
	if err = cmp.Or(err, whole()); err == nil {
		otherapi.Found(ctx, found)
		err = ordered.Flush()
	}
	if err != nil {
		return err
	}
	if err := doubtful.check(ctx, s, at); err != nil {
		return err // without its end, the dump cannot be loaded
	}
	return w.Finish(index)
}
