package trees

import (
	"context"
	"fmt"
	"time"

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
			w := treefile.NewDumpWriter(app.Stdout, root, asYAML)
			index, err := plan.Walk(ctx, c, root, at, w.Add)
			if err != nil {
				return err
			}
			return w.Finish(index)
		}),
	}
	cmd.Flags().BoolVar(&asYAML, "yaml", false, "write YAML instead of JSON")
	cmd.Flags().Uint64Var(&at, "at-index", 0, "dump the state right after this `index`")
	return cmd
}

func loadCommand(app *cli.App) *cobra.Command {
	r := review{app: app}
	cmd := &cobra.Command{
		Use:   "load FILE [DIR]",
		Short: "Merge a dump, or any JSON or YAML document, into a tree",
		Long: `Merge a file into the tree at DIR; "-" is standard input. For a dump, DIR is by
default where it was made. Any other JSON or YAML document needs a DIR: its maps
become directories, and its lists directories with the keys 0, 1, 2 and so on.

The changes are shown first, and on a terminal you are asked. A key that somebody
changes after that is not overwritten: load stops. After a stop or an interruption
the same command makes the changes that are left. TTLs start again.`,
		Example: `  witanctl load --dry-run app.yaml
  witanctl load --prune settings.json /app/settings
  witanctl dump /app | witanctl --endpoints http://staging:2379 load -`,
		Args: cobra.RangeArgs(1, 2),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			data, err := app.ReadInput(ctx, args[0])
			if err != nil {
				return err
			}
			wanted, err := treefile.Parse(data)
			if err != nil {
				return fmt.Errorf("cannot load %s: %w", args[0], err)
			}
			if dir := cli.Arg(args, 1, ""); dir != "" {
				wanted, err = wanted.Moved(dir)
			} else if wanted.Index == 0 {
				err = fmt.Errorf("%s is not a dump, so say where it goes: 'witanctl load %[1]s DIR'", args[0])
			}
			if err != nil {
				return err
			}
			return r.run(ctx, c, wanted)
		}),
	}
	r.bind(cmd)
	cmd.Flags().BoolVar(&r.prune, "prune", false, "also remove what is below DIR and not in the file")
	cmd.Flags().BoolVar(&r.ifUnchanged, "if-unchanged", false, "fail rather than lose a value written since the dump was made")
	return cmd
}

func importCommand(app *cli.App) *cobra.Command {
	var file string
	var hidden []string
	var clients int
	cmd := &cobra.Command{
		Use:     "import --snap FILE",
		Short:   "Import a snapshot of etcd 0.4",
		Long:    "Import a JSON snapshot of etcd 0.4, as etcdctl 2.3 does. TTLs become at least 300 seconds.",
		Example: "  witanctl import --snap snapshot.json --hidden /_coreos.com",
		Args:    cobra.NoArgs,
		RunE: withClient(app, func(ctx context.Context, c *client.Client, _ []string) error {
			data, err := app.ReadInput(ctx, file)
			if err != nil {
				return err
			}
			wanted, err := treefile.ParseEtcdSnapshot(data, hidden, time.Now())
			if err != nil {
				return fmt.Errorf("cannot import %s: %w", file, err)
			}
			changes, err := (&review{}).compare(ctx, c, wanted)
			if err != nil {
				return err
			}
			if !app.JSON() {
				fmt.Fprintf(app.Stdout, "starting to import snapshot %s with %d clients\n", file, clients)
			}
			if err := apply(ctx, app, c, changes); err != nil {
				return err
			}
			return app.Result(map[string]int{"nodes": len(wanted.Nodes)}, "finished importing %d keys", len(wanted.Nodes))
		}),
	}
	cmd.Flags().StringVar(&file, "snap", "", "the snapshot `file`")
	cmd.Flags().StringArrayVar(&hidden, "hidden", nil, "also import this hidden `directory`; may be repeated")
	cmd.Flags().IntVarP(&clients, "clients", "c", 10, "accepted for etcdctl's sake; keys are written in batches")
	_ = cmd.MarkFlagRequired("snap")
	return cmd
}
