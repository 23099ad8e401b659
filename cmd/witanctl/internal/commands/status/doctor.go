package status

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

func doctorCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose problems in the cluster and suggest fixes",
		Long: `Check the cluster, and print advice for each finding. The checks cover:

- quorum, member health, versions, clocks, lag and consistency between replicas
- disk space, disk speed, file descriptors and backups
- TLS, and the expiry of certificates, CAs and revocation lists
- v3 alarms and the storage quota
- the entries below /services that you may read, and whether DNS can serve them
- services that have only down instances, and drained hosts
- access without credentials, including when only one API has authentication
- whether all endpoints belong to the same cluster
- whether each member runs at its stored peer URLs

The command checks both APIs regardless of --api, needs no credentials, and writes
nothing. It exits with status 5 if it finds a problem, and with status 0 if there
are only warnings and notes.`,
		Example: "  witanctl doctor\n  witanctl doctor -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := app.Cluster(cmd.Context())
			if err != nil {
				return err
			}
			members, err := queryMembers(cmd.Context(), c)
			if err != nil {
				return err
			}
			listing := readableServices(cmd.Context(), app, c, members)
			found := doctor.Diagnose(cmd.Context(), outside{c}, members, gatewayMetrics(cmd.Context(), c, members)).
				WithServices(listing).WithUnpublished(unpublishedKeys(cmd.Context(), app, c, listing)).
				WithEndpoints(compareEndpoints(cmd.Context(), c, members))
			if anyReady(members) {
				found = withUnusedNames(cmd.Context(), app, c, found)
				if user, _, _ := strings.Cut(app.Connection.Username, ":"); user != "" && rejectsLogin(cmd.Context(), app, c) {
					found = found.WithRejectedLogin(cmd.Context(), outside{c}, user, members)
				}
			}
			if err := printFindings(app, found); err != nil {
				return err
			}
			switch warnings, where := found.Count(doctor.Warning), cli.Count(len(members), "member"); {
			case found.Count(doctor.Problem) > 0:
				return cli.Exit(cli.ExitUnhealthy)
			case warnings > 0:
				app.Warnf("Found %s on %s.", cli.Count(warnings, "warning"), where)
			default:
				app.Warnf("No problems found on %s.", where)
			}
			return nil
		},
	}
}

// gatewayMetrics returns the metrics of those given endpoints that are gateways.
func gatewayMetrics(ctx context.Context, c *cli.Cluster, members []*doctor.Member) map[string]string {
	gateways := map[string]string{}
	for _, endpoint := range c.Endpoints() {
		if slices.ContainsFunc(members, func(m *doctor.Member) bool { return slices.Contains(m.ClientURLs, endpoint) }) {
			continue
		}
		if response, err := c.Probe(ctx, endpoint, "/metrics"); err == nil && bytes.Contains(response.Body, []byte("\nwitan_gateway_members ")) {
			gateways[endpoint] = string(response.Body)
		}
	}
	return gateways
}

// readableServices returns the entries below /services that the user may read.
// It asks the given endpoints, because a password must not go to an advertised URL. Of most
// failures nothing is said: the user may read none, the release has no such route, or there are other findings.
func readableServices(ctx context.Context, app *cli.App, c *cli.Cluster, members []*doctor.Member) service.Listing {
	var listing service.Listing
	if anyReady(members) {
		ctx, cancel := app.Bounded(ctx)
		defer cancel()
		err := c.Call(ctx, http.MethodGet, "/v2/services?maxStale=0&down=true", nil, &listing)
		if rejected, ok := errors.AsType[*client.Error](err); ok {
			if open, ok := service.OpenV2In(rejected.Cause); ok && hasV2Instance(ctx, c) { // the list needs a user, but v2's keys do not
				listing.Skipped = []service.Skipped{open}
			}
		}
	}
	return listing
}

// rejectsLogin reports whether an API rejects the credentials, and neither accepts them: each may have its own users.
func rejectsLogin(ctx context.Context, app *cli.App, c *cli.Cluster) (rejected bool) {
	ctx, cancel := app.Bounded(ctx)
	defer cancel()
	for _, path := range []string{"/v2/auth/whoami", "/v3/auth/whoami"} {
		var me struct{ User string }
		err := c.Call(ctx, http.MethodGet, path, nil, &me)
		if me.User != "" {
			return false
		}
		if e, ok := errors.AsType[*client.Error](err); ok && e.Status == http.StatusUnauthorized {
			rejected = true
		}
	}
	return rejected
}

func anyReady(members []*doctor.Member) bool {
	return slices.ContainsFunc(members, func(m *doctor.Member) bool { return m.State == doctor.StateReady })
}

func hasV2Instance(ctx context.Context, c *cli.Cluster) bool {
	r, err := c.Get(ctx, service.Dir, &client.GetOptions{Recursive: true})
	return err == nil && slices.ContainsFunc(r.Node.Nodes, func(dir *client.Node) bool { return len(dir.Nodes) > 0 })
}

// unpublishedKeys counts the v3 keys below /services/ of a cluster that is not unified. It is 0 if the user may not ask.
func unpublishedKeys(ctx context.Context, app *cli.App, c *cli.Cluster, listing service.Listing) int {
	var setting struct{ ServiceKeyCount int }
	if listing.View != "" && listing.APIs == nil {
		ctx, cancel := app.Bounded(ctx)
		defer cancel()
		_ = c.Call(ctx, http.MethodGet, "/v2/auth/unified", nil, &setting)
	}
	return setting.ServiceKeyCount
}

func printFindings(app *cli.App, found doctor.Findings) error {
	if app.JSON() {
		return app.PrintJSON(map[string]any{"findings": found})
	}
	colors := map[doctor.Severity]cli.Color{doctor.Problem: cli.Red, doctor.Warning: cli.Yellow, doctor.Note: cli.Blue}
	for _, f := range found {
		if app.Pretty() {
			fmt.Fprintf(app.Stdout, "%s %s\n%8s %s\n", app.Paint(colors[f.Severity], fmt.Sprintf("%-8s", f.Severity)), cli.Printable(f.What), "", cli.Printable(f.Advice))
		} else {
			fmt.Fprintf(app.Stdout, "%s\t%s\t%s\n", f.Severity, cli.Printable(f.What), cli.Printable(f.Advice))
		}
	}
	return nil
}
