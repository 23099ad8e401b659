package trees

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

func dumpCommand(app *cli.App) *cobra.Command {
	var asYAML bool
	var at cli.Point[uint64]
	cmd := &cobra.Command{
		Use:   "dump [DIR]",
		Short: "Print a tree as JSON or YAML, for load",
		Long: `Print a tree as it is at one index, with TTLs, empty directories and hidden keys.
Values that are not UTF-8 are in base64.

A dump of v3 has each key as it is, in base64 if it is not UTF-8, with its lease
and the seconds that the lease has left.`,
		Example:           "  witanctl dump > all.json\n  witanctl dump --yaml /app > app.yaml\n  witanctl v3 dump > v3.json",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			root := rootArg(s, args, 0)
			if err := at.Resolve(ctx, app, s, root); err != nil {
				return err
			}
			return cli.Interruptible(ctx, func() error {
				return dump(ctx, s, treefile.NewDumpWriter(app.Stdout, s.Layout(), root, asYAML), root, at.Number)
			})
		}),
	}
	cmd.Flags().BoolVar(&asYAML, "yaml", false, "write YAML instead of JSON")
	at.Bind(cmd.Flags(), "at-index")
	return cmd
}

func dump(ctx context.Context, s kvclient.Client, w *treefile.DumpWriter, root string, at uint64) error {
	ordered := treefile.ListOrder[treefile.Node]{Visit: w.Add}
	found := false
	index, err := s.Walk(ctx, root, kvclient.WalkOptions{At: at, Hidden: true, TTLs: true}, func(n treefile.Node) error {
		found = found || !n.Dir
		return ordered.Add(n.Key, n.Value, n)
	})
	if err == nil {
		otherapi.Found(ctx, found)
		err = ordered.Flush()
	}
	if err != nil {
		return err
	}
	return w.Finish(index)
}
