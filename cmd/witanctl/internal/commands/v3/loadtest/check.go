// Package loadtest has etcdctl v3's command check, which writes keys and judges the
// speed or the memory of the cluster.
package loadtest

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// workload is one value of --load. The numbers are etcdctl's.
type workload struct {
	clients   int
	perSecond int // for perf
	keys      int // for datascale
}

func parseWorkload(name string) (workload, error) {
	switch strings.ToLower(name) {
	case "s", "small":
		return workload{50, 150, 10_000}, nil
	case "m", "medium":
		return workload{200, 1000, 100_000}, nil
	case "l", "large":
		return workload{500, 8000, 1_000_000}, nil
	case "xl", "xlarge":
		return workload{1000, 15_000, 3_000_000}, nil
	}
	return workload{}, cli.Failf(cli.ExitBadFeature, "unknown load option %q; give s, m, l or xl", name)
}

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	cmd := &cobra.Command{Use: "check", Short: "Test a cluster's performance and memory usage with v3 keys"}
	cmd.AddCommand(perfCommand(app), datascaleCommand(app))
	return []*cobra.Command{cmd}
}

// trial is what perf and datascale share: the flags, an empty prefix before, and the removal of the keys after.
type trial struct {
	app             *cli.App
	load, prefix    string
	compact, defrag bool

	workload
	dialer *cli.V3Dialer
	client *clientv3.Client
}

// verdict is the lines that a trial ends with.
type verdict struct {
	lines  []string
	failed bool
}

func (v *verdict) add(passed bool, format string, args ...any) {
	v.lines, v.failed = append(v.lines, fmt.Sprintf(format, args...)), v.failed || !passed
}

// bind completes cmd, which measure does the work of.
func (t *trial) bind(cmd *cobra.Command, measure func(context.Context) (verdict, error)) {
	cmd.Flags().StringVar(&t.load, "load", "s", "the `size` of the workload: s, m, l or xl")
	cmd.Flags().StringVar(&t.prefix, "prefix", "/etcdctl-check-"+cmd.Name()+"/", "write below this `prefix`, which must have no keys")
	cmd.Flags().BoolVar(&t.compact, "auto-compact", false, "compact the whole history afterwards")
	cmd.Flags().BoolVar(&t.defrag, "auto-defrag", false, "defragment the endpoints afterwards")
	cmd.PreRunE = cli.V3Args(0, 0)
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		ctx := cmd.Context()
		if t.workload, err = parseWorkload(t.load); err != nil {
			return err
		}
		if t.prefix == "" {
			return cli.BadArgsf("--prefix is empty, and all keys below it would be removed")
		}
		if t.dialer, err = t.app.Connection.V3Dialer(ctx, t.app); err != nil {
			return err
		}
		if t.client, err = t.dialer.Dial(ctx, t.dialer.Endpoints...); err != nil {
			return err
		}
		defer t.client.Close()
		return t.run(ctx, measure)
	}
}

func (t *trial) run(ctx context.Context, measure func(context.Context) (verdict, error)) error {
	bounded, cancel := t.app.Bounded(ctx)
	defer cancel()
	present, err := t.client.Get(bounded, t.prefix, clientv3.WithPrefix(), clientv3.WithLimit(1), clientv3.WithKeysOnly())
	if err != nil {
		return err
	}
	if len(present.Kvs) > 0 {
		return cli.Failf(cli.ExitInvalidInput, "prefix %q has keys; give another --prefix, or remove them: witanctl del --prefix %s", t.prefix, cli.ShellQuote(t.prefix))
	}
	v, err := measure(ctx)
	if err := errors.Join(ctx.Err(), err, t.cleanUp(ctx)); err != nil {
		return err
	}
	if err := t.app.Printf("%s\n", strings.Join(v.lines, "\n")); err != nil || !v.failed {
		return err
	}
	return cli.Exit(cli.ExitFailure)
}
