package trees

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

func dumpCommand(app *cli.App) *cobra.Command {
	var asYAML bool
	var at uint64
	cmd := &cobra.Command{
		Use:   "dump [DIR]",
		Short: "Print a tree as JSON or YAML, for load",
		Long: `Print a tree as it is at one index, with TTLs, empty directories and hidden keys.
Values that are not UTF-8 are in base64.`,
		Example:           "  witanctl dump > all.json\n  witanctl dump --yaml /app > app.yaml",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			root := client.CleanKey(cli.Arg(args, 0, "/"))
			return cli.Interruptible(ctx, func() error { return dump(ctx, c, treefile.NewDumpWriter(app.Stdout, root, asYAML), root, at) })
		}),
	}
	cmd.Flags().BoolVar(&asYAML, "yaml", false, "write YAML instead of JSON")
	cmd.Flags().Uint64Var(&at, "at-index", 0, "dump the state right after this `index`")
	return cmd
}

func dump(ctx context.Context, c *client.Client, w *treefile.DumpWriter, root string, at uint64) error {
	ordered := treefile.ListOrder[treefile.Node]{Visit: w.Add}
	index, err := plan.Walk(ctx, c, root, at, func(n treefile.Node) error { return ordered.Add(n.Key, n.Value, n) })
	if err == nil {
		err = ordered.Flush()
	}
	if err != nil {
		return err
	}
	return w.Finish(index)
}
