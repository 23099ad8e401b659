package maintenance

import (
	"context"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

func defragCommand(app *cli.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:     "defrag",
		Short:   "Reclaim unused disk space on each endpoint",
		Long:    "Return unused disk space to the file system, one endpoint at a time. This covers\nboth APIs, and keeps their history. witan members also do this automatically.",
		Example: "  witanctl defrag --cluster",
		PreRunE: cli.V3Args(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			t, err := findTargets(cmd.Context(), app, all)
			if err != nil {
				return err
			}
			app.WaitForServer(cmd)
			return defrag(cmd.Context(), t)
		},
	}
	bindCluster(cmd, &all)
	return cmd
}

func defrag(ctx context.Context, t *targets) (failed error) {
	for _, endpoint := range t.endpoints {
		a := ask(ctx, t, endpoint, func(ctx context.Context, c *clientv3.Client) (*pb.DefragmentResponse, error) {
			return maintenance(c).Defragment(ctx, &pb.DefragmentRequest{})
		})
		if ctx.Err() != nil {
			return ctx.Err()
		} else if a.err != nil {
			t.app.Warnf("Failed to defragment etcd member[%s]. took %v. (%s)", endpoint, a.took, cli.Message(a.err))
			failed = cli.Exit(cli.ExitFailure)
		} else if err := t.app.Printf("Finished defragmenting etcd member[%s]. took %v\n", endpoint, a.took); err != nil {
			return err
		}
	}
	return failed
}
