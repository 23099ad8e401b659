// Package bench has the command that measures throughput and latency of a cluster.
package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

const (
	maxClients   = 1000
	maxValueSize = 1 << 20
	// ttlMargin is how long after the planned end the keys expire, if witanctl is killed.
	ttlMargin = 10 * time.Minute
)

type benchmark struct {
	app                *cli.App
	clients, valueSize int
	duration           time.Duration
	quorum             bool
	dir                string
	scratch            kvclient.Scratch
}

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	b := &benchmark{app: app}
	cmd := &cobra.Command{
		Use:   "bench [put] [get] [watch]",
		Short: "Measure throughput and latency",
		Long: `Measure puts, gets and watches at the first endpoint that responds. Each client
uses one key, and waits for each response before it sends the next request. Watch
latency is the time from sending a put until both its response and its event have
arrived.

The benchmark writes to a new directory, which it removes at the end. Take care on
a production cluster: the load slows down other clients and pushes older changes
out of the history.

In v3, the clients share one connection to each endpoint, and each key has a
lease. Gets are serializable unless you pass --quorum.`,
		Example:   "  witanctl bench\n  witanctl bench put --clients 128 --duration 30s --value-size 1024\n  witanctl v3 bench",
		ValidArgs: []string{"put", "get", "watch"},
		Args:      cobra.OnlyValidArgs,
		RunE: func(cmd *cobra.Command, workloads []string) error {
			if len(workloads) == 0 {
				workloads = cmd.ValidArgs
			}
			return b.run(cmd.Context(), workloads)
		},
	}
	cmd.Flags().IntVarP(&b.clients, "clients", "c", 16, "`number` of concurrent clients")
	cmd.Flags().DurationVarP(&b.duration, "duration", "d", 5*time.Second, "how long each workload runs")
	cmd.Flags().IntVar(&b.valueSize, "value-size", 256, "size of each value, in `bytes`")
	cmd.Flags().BoolVar(&b.quorum, "quorum", false, "use linearizable (quorum) reads for gets")
	cmd.Flags().StringVar(&b.dir, "prefix", "/", "parent `directory` of the benchmark's temporary directory")
	return []*cobra.Command{cli.BothAPIs(cmd)}
}

func (b *benchmark) run(ctx context.Context, workloads []string) (err error) {
	if b.clients < 1 || b.clients > maxClients || b.valueSize < 0 || b.valueSize > maxValueSize || b.duration <= 0 {
		return cli.Usagef("--clients must be 1 to %d, --value-size 0 to %d, and --duration positive", maxClients, maxValueSize)
	}
	s, err := kvclient.Open(ctx, b.app)
	if err != nil {
		return err
	}
	defer s.Close()
	dir := treefile.Below(s.Layout().Key(b.dir)) + "_bench-" + rand.Text()
	if b.scratch, err = s.Scratch(ctx, dir, time.Duration(len(workloads))*b.duration+ttlMargin); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.scratch.Remove(context.WithoutCancel(ctx))) }()
	var results []result
	for _, workload := range workloads {
		r, err := b.measure(ctx, workload)
		if results = append(results, r); err != nil {
			return errors.Join(b.print(results), fmt.Errorf("%s: %w", workload, err))
		}
	}
	return b.print(results)
}

func (b *benchmark) print(results []result) error {
	if b.app.JSON() {
		return b.app.PrintJSON(results)
	}
	ms := func(v float64) string { return fmt.Sprintf("%.2f", v) }
	table := b.app.Table("WORKLOAD", "REQUESTS", "PER SECOND", "P50 MS", "P90 MS", "P99 MS", "MAX MS")
	for _, r := range results {
		table.Row(r.Workload, r.Requests, r.PerSecond, ms(r.P50), ms(r.P90), ms(r.P99), ms(r.Max))
	}
	return table.Flush()
}
