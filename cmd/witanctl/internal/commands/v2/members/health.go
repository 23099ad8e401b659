package members

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/openapi/client"
)

var errUnhealthy = errors.New("the member is not healthy")

// checkHealth returns nil, errUnhealthy, or why the endpoint gave no response.
func checkHealth(ctx context.Context, c *cli.Cluster, endpoint string) error {
	response, err := c.Probe(ctx, endpoint, "/health")
	if err != nil {
		return err
	}
	var result struct{ Health, Reason string }
	if json.Unmarshal(response.Body, &result) == nil && result.Health == "true" {
		return nil
	}
	return fmt.Errorf("%w: %s", errUnhealthy, cli.Printable(cmp.Or(result.Reason, "it does not reach a quorum")))
}

func clusterHealthCommand(app *cli.App) *cobra.Command {
	var forever bool
	cmd := &cobra.Command{
		Use:     "cluster-health",
		Short:   "Check the health of every member",
		Long:    "Check the health of every member. The command exits with status 5 if any member is unhealthy.",
		Example: "  witanctl cluster-health",
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := cmd.Context()
			c, err := app.Cluster(ctx)
			if err != nil {
				return err
			}
			members, err := c.Members(ctx)
			if err != nil {
				_ = app.Result(map[string]string{"cluster": "unknown"}, "cluster may be unhealthy: failed to list members")
				return err
			}
			for {
				if err := reportHealth(ctx, app, c, members); !forever {
					return err
				}
				if !app.JSON() {
					fmt.Fprint(app.Stdout, "\nnext check after 10 second...\n\n")
				}
				if !ctxtime.Sleep(ctx, 10*time.Second) {
					return nil
				}
				if current, err := c.Members(ctx); err == nil {
					members = current
				}
			}
		},
	}
	cmd.Flags().BoolVarP(&forever, "forever", "f", false, "check every 10 seconds, until interrupted")
	return cmd
}

func reportHealth(ctx context.Context, app *cli.App, c *cli.Cluster, members []client.Member) error {
	var text strings.Builder
	healthy, byID := 0, map[string]bool{}
	for _, m := range members {
		if byID[m.ID] = describeHealth(ctx, &text, c, m); byID[m.ID] {
			healthy++
		}
	}
	state, exit := "degraded", cli.Exit(cli.ExitUnhealthy)
	switch healthy {
	case 0:
		state = "unavailable"
		defer app.Hint(cli.QuorumHint)
	case len(members):
		if err := doctor.Compare(ctx, c.Ask, c.GivenEndpoints()).Err(); err != nil {
			app.Warnf("Error:  %v", err)
		} else {
			state, exit = "healthy", nil
		}
	}
	return errors.Join(app.Result(map[string]any{"cluster": state, "members": byID}, "%scluster is %s", &text, state), exit)
}

// describeHealth writes etcdctl's lines about a member and reports whether it is healthy.
func describeHealth(ctx context.Context, out *strings.Builder, c *cli.Cluster, m client.Member) bool {
	for _, u := range m.ClientURLs {
		err := checkHealth(ctx, c, u)
		if len(m.ClientURLs) > 1 && (err == nil || errors.Is(err, errUnhealthy)) && isOtherMember(ctx, c, u, m.ID) {
			err = errors.New("another member answers there")
		}
		switch {
		case err == nil:
			fmt.Fprintf(out, "member %s is healthy: got healthy result from %s\n", m.ID, u)
			return true
		case errors.Is(err, errUnhealthy):
			fmt.Fprintf(out, "member %s is unhealthy: got unhealthy result from %s\n", m.ID, u)
			return false
		default:
			fmt.Fprintf(out, "failed to check the health of member %s on %s: Get %q: %v\n", m.ID, u, u+"/health", err)
		}
	}
	if len(m.ClientURLs) == 0 {
		fmt.Fprintf(out, "member %s is unreachable: no available published client urls\n", m.ID)
	} else {
		fmt.Fprintf(out, "member %s is unreachable: %v are all unreachable\n", m.ID, m.ClientURLs)
	}
	return false
}

// isOtherMember reports whether endpoint is known to lead to another member than id. In a container,
// a URL that a member advertises for the host, such as 127.0.0.1:2379, leads to the local member.
func isOtherMember(ctx context.Context, c *cli.Cluster, endpoint, id string) bool {
	response, err := c.Probe(ctx, endpoint, "/v2/stats/self")
	var self struct{ ID string }
	return err == nil && json.Unmarshal(response.Body, &self) == nil && self.ID != "" && self.ID != id
}
