package inspect

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/sampling"
)

func topCommand(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Show which clients cause the requests and hold the watches",
		Long: `Sample the traffic of both APIs on all members. Show requests, bytes, time and
open watches, grouped by user, address, operation and prefix. The figures are
totals for the sampling period. A request that waits for an event, a lock or a job
counts as a watch, and its waiting time is excluded.

The row with the largest share of any column comes first. Rows with little traffic
are merged under a shorter prefix, and finally under *.

On a terminal, sampling repeats until you press Ctrl-C. If authentication is
enabled, you need the root role.`,
		Example: "  witanctl top\n  witanctl top --sort watches\n  witanctl top --duration 30s -o json",
		Args:    cobra.NoArgs,
	}
	duration := cmd.Flags().Duration("duration", 5*time.Second, "length of each sampling period")
	limit := cmd.Flags().Int("limit", 20, "maximum `number` of rows; the rest are merged")
	by := cmd.Flags().String("sort", "share", "the `column` to sort and merge by: share, requests, bytes, time or watches")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case sampling.Orders[*by] == nil:
			return cli.Usagef("--sort must be share, requests, bytes, time or watches")
		case *duration < sampling.MinDuration || *duration > sampling.MaxDuration:
			return cli.Usagef("--duration must be from %s to %s", sampling.MinDuration, sampling.MaxDuration)
		case *limit < 1 || *limit > sampling.MaxRows:
			return cli.Usagef("--limit must be from 1 to %d", sampling.MaxRows)
		}
		return top(cmd.Context(), app, *duration, *limit, *by)
	}
	return cmd
}

func top(ctx context.Context, app *cli.App, d time.Duration, limit int, by string) error {
	c, err := connect(ctx, app, d)
	if err != nil {
		return err
	}
	repeats := cli.IsTerminal(app.Stdout) && !app.JSON()
	if repeats {
		app.Warnf("Sampling for %s.", d)
	}
	for {
		var report sampling.Report
		err := get(ctx, app, c, "/v2/traffic", url.Values{"duration": {d.String()}, "sort": {by}, "limit": {strconv.Itoa(limit)}}, &report)
		if err != nil {
			return err
		}
		app.ClearScreen()
		if err := printTraffic(app, &report); err != nil {
			return err
		}
		if !warnOfMissing(app, report.Members) {
			return cli.Failf(cli.ExitServer, "no member has taken a sample")
		}
		if !repeats {
			return nil
		}
	}
}

// warnOfMissing names the members that are not in a sample, and reports whether any member is.
func warnOfMissing(app *cli.App, members []sampling.Member) (sampled bool) {
	for _, m := range members {
		if m.Error == "" {
			sampled = true
		} else {
			app.Warnf("The clients of %s are missing: %s", cmp.Or(m.Name, m.ID), m.Error)
		}
	}
	return sampled
}

func printTraffic(app *cli.App, r *sampling.Report) error {
	if app.JSON() {
		return app.PrintJSON(r)
	}
	if total := sampling.Total(r.Rows); app.Pretty() {
		fmt.Fprintf(app.Stdout, "%s and %s in %gs. Open watches: %d.\n\n", cli.Count(int(total.Requests), "request"), size(app, total.Bytes), r.Seconds, total.Watches)
	}
	text := func(s string) string { return cli.Printable(cmp.Or(s, "-")) }
	table := app.Table("REQUESTS", "BYTES", "TIME", "WATCHES", "USER", "ADDRESS", "OPERATION", "PREFIX")
	for _, row := range r.Rows {
		table.Row(row.Requests, size(app, row.Bytes), fmt.Sprintf("%.3fs", row.Seconds), row.Watches,
			text(row.User), text(row.Address), text(row.Operation), text(row.Prefix))
	}
	return table.Flush()
}
