// Package kv has etcdctl v3's commands for keys: get, put, del, txn, watch and compaction.
package kv

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	commands := []*cobra.Command{app.LimitArgs(2, getCommand(app)), app.LimitArgs(2, putCommand(app)), delCommand(app), watchCommand(app)}
	for _, cmd := range commands {
		cmd.ValidArgsFunction = app.CompleteKeys(1)
	}
	return append(commands, txnCommand(app), compactionCommand(app))
}

// request is the flags of get, put or del, on the command line or in a line of txn.
type request interface {
	bind(*pflag.FlagSet)
	op(args []string) (clientv3.Op, error)
}

// switches returns the options whose flag is set.
func switches(flags map[*bool]clientv3.OpOption) (opts []clientv3.OpOption) {
	for set, opt := range flags {
		if *set {
			opts = append(opts, opt)
		}
	}
	return opts
}

// firstTwo drops the surplus arguments that pass under the name etcdctl, but says so: the usual cause is a missing pair of quotes.
func firstTwo(app *cli.App, args []string) []string {
	if len(args) <= 2 {
		return args
	}
	app.Warnf("Warning: the arguments from %q on are ignored; quote what has spaces", args[2])
	return args[:2]
}

func compactionCommand(app *cli.App) *cobra.Command {
	var physical bool
	cmd := &cobra.Command{
		Use:     "compaction REVISION",
		Aliases: []string{"compact"},
		Short:   "Discard the history of v3 keys before a revision",
		Example: "  witanctl compaction 1200",
		PreRunE: cli.V3Args(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			revision, err := strconv.ParseInt(args[0], 10, 64)
			if err != nil {
				return cli.Usagef("the revision %q is not a number", args[0])
			}
			var opts []clientv3.CompactOption
			if physical {
				app.WaitForServer(cmd)
				opts = append(opts, clientv3.WithCompactPhysical())
			}
			return app.DoV3(cmd.Context(), func(ctx context.Context, c *clientv3.Client) error {
				if _, err := c.Compact(ctx, revision, opts...); err != nil {
					return err
				}
				return app.Printf("compacted revision %d\n", revision)
			})
		},
	}
	cmd.Flags().BoolVar(&physical, "physical", false, "wait until the member has removed the old versions")
	return cmd
}
