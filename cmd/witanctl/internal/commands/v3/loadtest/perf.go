package loadtest

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// The sizes and the limits of etcdctl's check perf.
const (
	perfKeySize, perfValueSize = 256, 1024

	leastShare   = 0.9 // of the writes per second that are asked for
	maxSlowest   = 0.5 // seconds
	maxDeviation = 0.1 // seconds
)

func perfCommand(app *cli.App) *cobra.Command {
	t := &trial{app: app}
	var duration time.Duration
	cmd := &cobra.Command{
		Use:   "perf",
		Short: "Check that the cluster keeps up with a rate of writes",
		Long: `Write 150, 1,000, 8,000 or 15,000 keys per second, depending on --load, and remove
them afterwards. The check passes if the cluster reaches 90% of that rate, no
write takes longer than 0.5 s, and the standard deviation of the latency is at
most 0.1 s. To measure maximum throughput, use "witanctl v3 bench".`,
		Example: "  witanctl check perf --load m",
	}
	cmd.Flags().DurationVar(&duration, "duration", time.Minute, "how long to write")
	t.bind(cmd, func(ctx context.Context) (verdict, error) {
		if duration <= 0 {
			return verdict{}, cli.BadArgsf("--duration must be positive")
		}
		start := time.Now()
		result := t.write(ctx, perfKeySize, perfValueSize, func(yield func(string) bool) {
			for n := 1; time.Since(start) < duration && yield(fmt.Sprintf("%v of %v", time.Since(start).Truncate(time.Second), duration)); n++ {
				ctxtime.Sleep(ctx, time.Until(start.Add(time.Duration(n)*time.Second/time.Duration(t.perSecond))))
			}
		})
		return judge(result, float64(result.count)/time.Since(start).Seconds(), t.perSecond), nil
	})
	return cmd
}

func judge(result *tally, rate float64, wanted int) verdict {
	v := result.verdict()
	check := func(passed bool, good, bad string, value any) {
		if passed {
			v.add(true, "PASS: "+good, value)
		} else {
			v.add(false, bad, value)
		}
	}
	check(rate > leastShare*float64(wanted), "Throughput is %.0f writes/s", "FAIL: Throughput too low: %.0f writes/s", rate)
	check(result.slowest <= maxSlowest, "Slowest request took %fs", "Slowest request took too long: %fs", result.slowest)
	check(result.deviation() <= maxDeviation, "Stddev is %fs", "Stddev too high: %fs", result.deviation())
	v.add(true, "%s", map[bool]string{false: "PASS", true: "FAIL"}[v.failed])
	return v
}
