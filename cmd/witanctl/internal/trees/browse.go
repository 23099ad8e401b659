package trees

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

func treeCommand(app *cli.App) *cobra.Command {
	opts := client.GetOptions{Recursive: true, Sorted: true, Base64: true}
	cmd := &cobra.Command{
		Use:               "tree [DIR]",
		Short:             "Draw a directory and everything below it",
		Long:              "Draw a directory and everything below it. For one line per key, use `ls -rl`.",
		Example:           "  witanctl tree /app\n  witanctl tree --depth 2 --keys-only",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			dir := client.CleanKey(cli.Arg(args, 0, "/"))
			r, err := c.Get(ctx, dir, &opts)
			if err != nil {
				return err
			}
			if app.JSON() {
				return app.PrintJSON(r.Node)
			}
			out := bufio.NewWriter(app.Stdout)
			drawing{app: app, out: out, values: !opts.KeysOnly}.draw(r.Node, strings.TrimSuffix(dir, "/"), "")
			return out.Flush()
		}),
	}
	cmd.Flags().IntVarP(&opts.Depth, "depth", "L", 0, "show at most this many `levels`")
	cmd.Flags().BoolVar(&opts.KeysOnly, "keys-only", false, "leave out the values")
	cmd.Flags().BoolVarP(&opts.Hidden, "hidden", "a", false, "also show keys that begin with an underscore")
	cmd.Flags().Uint64Var(&opts.AtIndex, "at-index", 0, "show the state right after this `index`")
	return cmd
}

type drawing struct {
	app    *cli.App
	out    io.Writer
	values bool
}

func (d drawing) draw(n *client.Node, name, indent string) {
	label := cli.Printable(name)
	if n.Dir {
		label = d.app.Paint(cli.Blue, label+"/")
	} else if d.values {
		label += " = " + preview(d.app, n.Value)
	}
	if n.Expiration != nil {
		label += d.app.Paint(cli.Faint, fmt.Sprintf(" (ttl %d)", n.TTL))
	}
	fmt.Fprintln(d.out, label)
	if slices.ContainsFunc(n.Nodes, func(child *client.Node) bool { return path.Base(child.Key) == "0" }) { // a list
		slices.SortFunc(n.Nodes, func(a, b *client.Node) int { return treefile.CompareKeys(a.Key, b.Key) })
	}
	for i, child := range n.Nodes {
		branch, below := "├── ", "│   "
		if i == len(n.Nodes)-1 {
			branch, below = "└── ", "    "
		}
		fmt.Fprint(d.out, indent+branch)
		d.draw(child, path.Base(child.Key), indent+below)
	}
}

func findCommand(app *cli.App) *cobra.Command {
	var opts client.SearchOptions
	cmd := &cobra.Command{
		Use:   "find TEXT [DIR]",
		Short: "Search keys and values",
		Long: `Print key, modified index, TTL and value of everything whose path or value
contains TEXT. As with grep, the exit code is 1 if nothing is found.`,
		Example: `  witanctl find 10.0.0.7
  witanctl find -i --in value postgres /app
  witanctl find --glob '/services/*/port' | cut -f1`,
		Args: cobra.RangeArgs(1, 2),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			opts.Prefix = cli.Arg(args, 1, "/")
			found := false
			err := app.PrintNodes(func(yield func(*client.Node, error) bool) {
				for n, err := range c.Search(ctx, args[0], &opts) {
					if found = true; !yield(n, err) {
						return
					}
				}
			})
			if !found {
				return cli.Exit(cli.ExitFailure)
			}
			return err
		}),
	}
	cmd.Flags().StringVar(&opts.In, "in", "", "`where` to look: key, value or both (default both)")
	cmd.Flags().BoolVar(&opts.Glob, "glob", false, "TEXT is a pattern for the whole path, with * and ?")
	cmd.Flags().BoolVarP(&opts.IgnoreCase, "ignore-case", "i", false, "match case-insensitively")
	cmd.Flags().BoolVarP(&opts.Hidden, "hidden", "a", false, "also search keys that begin with an underscore")
	return cmd
}
