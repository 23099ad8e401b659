package trees

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

func treeCommand(app *cli.App) *cobra.Command {
	var opts kvclient.OutlineOptions
	var at cli.Point[uint64]
	cmd := &cobra.Command{
		Use:   "tree [DIR]",
		Short: "Show a directory and everything below it as a tree",
		Long: `Show a directory and everything below it as a tree. For one line per key, use ` + "`ls -rl`" + `.

v3 has no directories, so keys are split at each slash. A name can therefore
appear twice: as a key and as a directory. Without DIR, all keys are shown, with
"." as the root.`,
		Example:           "  witanctl tree /app\n  witanctl tree --depth 2 --keys-only\n  witanctl v3 tree /registry --depth 1",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			root := rootArg(s, args, 0)
			if err := at.Resolve(ctx, app, s, root); err != nil {
				return err
			}
			kvclient.WarnOfMoment(ctx, app, s, root, at)
			if opts.At = at.Number; at.Time != nil {
				opts.MinIndex = at.Number
			}
			opts.Unknown = new([]string)
			tops, err := s.Outline(ctx, root, opts)
			if err != nil {
				return err
			}
			app.WarnUnknown(*opts.Unknown, "left out")
			otherapi.Found(ctx, slices.ContainsFunc(tops, func(top *kvclient.Entry) bool { return !top.Dir || len(top.Children) > 0 }))
			return drawing{app: app, out: bufio.NewWriter(app.Stdout), values: !opts.KeysOnly}.print(root, tops)
		}),
	}
	cmd.Flags().IntVarP(&opts.Depth, "depth", "L", 0, "show at most this many `levels`")
	cmd.Flags().BoolVar(&opts.KeysOnly, "keys-only", false, "leave out the values")
	cmd.Flags().BoolVarP(&opts.Hidden, "hidden", "a", false, "also show keys that begin with an underscore")
	at.Bind(cmd.Flags(), "at-index")
	return cmd
}

type drawing struct {
	app    *cli.App
	out    *bufio.Writer
	values bool
}

func (d drawing) print(root string, tops []*kvclient.Entry) error {
	for _, top := range tops {
		if !d.app.JSON() {
			d.draw(top, strings.TrimSuffix(cmp.Or(root, "."), "/"), "")
		} else if err := d.app.PrintJSON(top.JSON); err != nil {
			return err
		}
	}
	return d.out.Flush()
}

func (d drawing) draw(n *kvclient.Entry, name, indent string) {
	label := cli.Printable(name)
	if name == "" && !n.Dir {
		label = `""`
	}
	if n.Dir {
		label = d.app.Paint(cli.Blue, label+"/")
	} else if d.values {
		label += " = " + preview(d.app, n.Value)
	}
	if n.Expiration != nil {
		label += d.app.Paint(cli.Faint, fmt.Sprintf(" (ttl %d)", n.TTL))
	}
	fmt.Fprintln(d.out, label)
	if slices.ContainsFunc(n.Children, func(child *kvclient.Entry) bool { return treefile.LastName(child.Key) == "0" }) { // a list
		slices.SortStableFunc(n.Children, func(a, b *kvclient.Entry) int { return treefile.CompareKeys(a.Key, b.Key) })
	}
	for i, child := range n.Children {
		branch, below := "├── ", "│   "
		if i == len(n.Children)-1 {
			branch, below = "└── ", "    "
		}
		fmt.Fprint(d.out, indent+branch)
		d.draw(child, treefile.LastName(child.Key), indent+below)
	}
}

func findCommand(app *cli.App) *cobra.Command {
	var opts client.SearchOptions
	cmd := &cobra.Command{
		Use:   "find TEXT [DIR]",
		Short: "Search keys and values",
		Long: `Print the key, modified index, TTL and value of every entry whose path or value
contains TEXT. Like grep, the command exits with status 1 if nothing is found.

In v3, this command reads all keys at and below DIR.`,
		Example: `  witanctl find 10.0.0.7
  witanctl find -i --in value postgres /app
  witanctl find --glob '/services/*/port' | cut -f1`,
		Args: cobra.RangeArgs(1, 2),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			opts.Prefix = rootArg(s, args, 1)
			found, err := printMatches(app, otherapi.Listing(ctx, s.Search(ctx, args[0], opts)))
			if !found && err == nil {
				return cli.Exit(cli.ExitFailure)
			}
			return err
		}),
	}
	cmd.Flags().StringVar(&opts.In, "in", "", "`where` to look: key, value or both (default both)")
	cmd.Flags().BoolVar(&opts.Glob, "glob", false, "treat TEXT as a pattern for the whole path, with the wildcards * and ?")
	cmd.Flags().BoolVarP(&opts.IgnoreCase, "ignore-case", "i", false, "match case-insensitively")
	cmd.Flags().BoolVarP(&opts.Hidden, "hidden", "a", false, "also search keys that begin with an underscore")
	return cmd
}

func printMatches(app *cli.App, matches iter.Seq2[*kvclient.Entry, error]) (found bool, _ error) {
	table := app.NodeTable()
	for e, err := range matches {
		if found = true; err == nil {
			err = table.Add(e.Node, e.JSON)
		}
		if err != nil {
			return found, errors.Join(err, table.Flush())
		}
	}
	return found, table.Flush()
}
