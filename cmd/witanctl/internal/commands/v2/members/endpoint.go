package members

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

func endpointHealthCommand(app *cli.App) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:     "health",
		Short:   "Check the health of each of --endpoints",
		Example: "  witanctl endpoint health\n  witanctl endpoint health --cluster -w table",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := app.Cluster(cmd.Context())
			if err != nil {
				return err
			}
			endpoints, err := endpointsToCheck(cmd.Context(), c, all)
			if err != nil {
				return err
			}
			var results []cli.EndpointHealth
			var unhealthy error
			for _, endpoint := range endpoints {
				start := time.Now()
				err := checkHealth(cmd.Context(), c, endpoint)
				result := cli.EndpointHealth{Endpoint: endpoint, Health: err == nil, Took: time.Since(start).String()}
				if err != nil {
					result.Error, unhealthy = err.Error(), errors.New("unhealthy cluster; try 'witanctl doctor'")
				}
				results = append(results, result)
			}
			app.WarnOfSeveralClusters(cmd.Context(), c.Probe, results)
			return errors.Join(printEndpoints(app, results), unhealthy)
		},
	}
	cmd.Flags().BoolVar(&all, "cluster", false, "check the endpoints of all members")
	return cmd
}

func endpointsToCheck(ctx context.Context, c *cli.Cluster, all bool) ([]string, error) {
	if all {
		err := c.Sync(ctx)
		return c.Endpoints(), err
	}
	if c.GivenEndpoints() == nil {
		return c.Endpoints()[:1], nil // the second default, port 4001, is only a fallback
	}
	return c.Endpoints(), nil
}

func printEndpoints(app *cli.App, results []cli.EndpointHealth) error {
	if app.JSON() {
		return app.PrintJSON(results)
	}
	table := app.Table("ENDPOINT", "HEALTH", "TOOK", "ERROR")
	for _, r := range results {
		if app.Output == cli.FormatTable {
			table.Row(r.Endpoint, r.Health, r.Took, r.Error)
		} else {
			app.PrintHealth(r)
		}
	}
	return table.Flush()
}
