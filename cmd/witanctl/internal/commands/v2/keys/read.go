package keys

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// readFlags is what get and ls have in common.
type readFlags struct {
	client.GetOptions
	at cli.Point[uint64]
}

// resolve sets the options that --at stands for.
func (opts *readFlags) resolve(ctx context.Context, app *cli.App, c *client.Client, key string) error {
	err := opts.at.Resolve(ctx, app, c, key)
	if opts.AtIndex = opts.at.Number; opts.at.Time != nil { // the read may go to a member that lags
		opts.MinIndex = max(opts.MinIndex, opts.AtIndex)
	}
	if err == nil {
		brief, cancel := context.WithTimeout(ctx, app.Connection.Timeout/2) // the read needs the rest of --total-timeout
		defer cancel()
		kvclient.WarnOfMoment(brief, app, kvclient.V2(c), key, opts.at)
	}
	return err
}

func (opts *readFlags) bind(app *cli.App, cmd *cobra.Command) {
	app.BindStale(cmd)
	cmd.Flags().BoolVar(&opts.Sorted, "sort", false, "sort names as text, even numbered keys (10 comes before 2)")
	cmd.Flags().BoolVarP(&opts.Quorum, "quorum", "q", false, "use a linearizable read, which sees every previously acknowledged write")
	opts.at.Bind(cmd.Flags(), "at-index")
	cmd.Flags().Uint64Var(&opts.MinIndex, "min-index", 0, "wait until the member has seen this `index`")
}

func getCommand(app *cli.App) *cobra.Command {
	var opts readFlags
	var raw bool
	cmd := &cobra.Command{
		Use:   "get KEY",
		Short: "Print the value of a key",
		Long:  "Print the value of a key. Control characters are escaped on a terminal, but written unchanged to a pipe or a file.",
		Example: `  witanctl get /app/db/host
  witanctl get -o extended /app/db/host    # with indexes and TTL
  witanctl get --raw /app/logo > logo.png`,
		PreRunE: requireKey,
		RunE: func(cmd *cobra.Command, args []string) error {
			if opts.MinIndex > 0 {
				app.WaitForServer(cmd)
			}
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				if err := opts.resolve(ctx, app, c, args[0]); err != nil {
					return err
				}
				r, err := c.Get(ctx, args[0], &opts.GetOptions)
				switch {
				case err != nil:
					return err
				case r.Node.Dir:
					return cli.Plainf("%s: is a directory", r.Node.Key)
				case raw:
					return app.Printf("%s", r.Node.Value)
				}
				return printResponse(app, r)
			})
		},
	}
	opts.bind(app, cmd)
	cmd.Flags().BoolVar(&raw, "raw", false, "print the exact bytes of the value, without adding a newline")
	return cmd
}

type listing struct {
	readFlags
	app                *cli.App
	slash, long, count bool
}

func lsCommand(app *cli.App) *cobra.Command {
	l := listing{app: app}
	cmd := &cobra.Command{
		Use:   "ls [DIR]",
		Short: "List a directory",
		Example: `  witanctl ls
  witanctl ls --recursive -p /app
  witanctl ls -la /app    # with values and hidden keys`,
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.Client(cmd.Context())
			if err != nil {
				return err
			}
			ctx, dir := cmd.Context(), cli.Arg(args, 0, "/")
			return cli.Interruptible(ctx, func() error { return l.run(ctx, c, dir) })
		},
	}
	l.bind(app, cmd)
	cmd.Flags().BoolVarP(&l.Recursive, "recursive", "r", false, "also list the contents of subdirectories")
	cmd.Flags().BoolVarP(&l.slash, "slash", "p", false, "print a slash after directories")
	cmd.Flags().BoolVarP(&l.Hidden, "hidden", "a", false, "also list keys that begin with an underscore")
	cmd.Flags().BoolVarP(&l.long, "long", "l", false, "print key, modified index, TTL and value")
	cmd.Flags().BoolVar(&l.count, "count", false, "print only the number of entries")
	return cmd
}

func (l *listing) run(ctx context.Context, c *client.Client, dir string) error {
	if err := l.resolve(ctx, l.app, c, dir); err != nil {
		return err
	}
	l.Unknown = new([]string)
	defer func() { l.app.WarnUnknown(*l.Unknown, "left out") }()
	switch {
	case l.count:
		n, err := c.Count(ctx, dir, &l.GetOptions)
		if err != nil {
			return err
		}
		otherapi.Found(ctx, n > 0)
		return l.app.Result(map[string]int64{"count": n}, "%d", n)
	case l.app.JSON() || l.app.Output == cli.FormatExtended:
		r, err := c.Get(ctx, dir, &l.GetOptions)
		if err != nil {
			return err
		}
		otherapi.Found(ctx, !r.Node.Dir || len(r.Node.Nodes) > 0)
		return printResponse(l.app, r)
	case l.long || l.app.Output == cli.FormatTable:
		return l.app.PrintNodes(l.nodes(ctx, c, dir))
	}
	l.KeysOnly = true
	out := bufio.NewWriter(l.app.Stdout)
	for n, err := range l.nodes(ctx, c, dir) {
		if err != nil {
			return err
		}
		if n.Dir && l.slash {
			n.Key += "/"
		}
		fmt.Fprintln(out, l.app.Name(n.Key))
	}
	return out.Flush()
}

// errLoopLeft ends a listing whose reader has stopped.
var errLoopLeft = errors.New("the loop was left")

// nodes yields a listing with the items of lists in their order. With --sort it keeps the server's, as etcdctl does.
func (l *listing) nodes(ctx context.Context, c *client.Client, dir string) iter.Seq2[*client.Node, error] {
	listed := otherapi.Listing(ctx, c.List(ctx, dir, &l.GetOptions))
	if l.Sorted {
		return listed
	}
	return func(yield func(*client.Node, error) bool) {
		ordered := treefile.ListOrder[*client.Node]{Visit: func(n *client.Node) error {
			if !yield(n, nil) {
				return errLoopLeft
			}
			return nil
		}}
		for n, err := range listed {
			if err != nil {
				yield(nil, err)
				return
			}
			if ordered.Add(n.Key, n.Value, n) != nil {
				return
			}
		}
		_ = ordered.Flush() // its only error is errLoopLeft
	}
}
