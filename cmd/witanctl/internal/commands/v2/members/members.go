// Package members has etcdctl's commands for the members of a cluster: member
// and cluster-health (docs/internals/v2-contract.md §6.4 and §6.5), and endpoint health, which
// here asks /health. Package commands/v3/maintenance has their forms for --api 3.
package members

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	member := &cobra.Command{Use: "member", Short: "List, add, update and remove members"}
	member.AddCommand(listCommand(app), addCommand(app), updateCommand(app), removeCommand(app))
	endpoint := &cobra.Command{Use: "endpoint", Short: "Check endpoints, as etcdctl v3 does"}
	endpoint.AddCommand(endpointHealthCommand(app))
	for _, cmd := range []*cobra.Command{member, endpoint} {
		cmd.PersistentFlags().VarP(&app.Output, "write-out", "w", "etcdctl v3's name for --output")
	}
	return []*cobra.Command{member, endpoint, cli.BothAPIs(app.LimitArgs(0, clusterHealthCommand(app)))}
}

func listCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the members",
		Example: "  witanctl member list\n  witanctl member list -o table",
		PreRunE: cli.PlainArgs(0, "No arguments accepted"),
		RunE: app.PlainRun(func(ctx context.Context, c *client.Client, _ []string) error {
			members, err := c.Members(ctx)
			if err != nil {
				return err
			}
			leader, err := c.Leader(ctx)
			if err != nil {
				return cli.Plainf("Failed to get leader:  %w", err)
			}
			return printMembers(app, members, leader.ID)
		}),
	}
}

func printMembers(app *cli.App, members []client.Member, leader string) error {
	if app.JSON() {
		return app.PrintJSON(map[string]any{"members": members, "leader": leader})
	}
	columns := []string{"ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEADER"}
	if slices.ContainsFunc(members, func(m client.Member) bool { return m.IsLearner }) {
		columns = append(columns, "IS LEARNER")
	}
	table := app.Table(columns...)
	for _, m := range members {
		peers, clients, status := strings.Join(m.PeerURLs, ","), strings.Join(m.ClientURLs, ","), "started"
		if m.Name == "" {
			status = "unstarted"
		}
		learner := ""
		if m.IsLearner {
			learner = " isLearner=true"
		}
		switch {
		case app.Output == cli.FormatTable:
			table.Row([]any{m.ID, status, cli.Printable(m.Name), peers, clients, m.ID == leader, m.IsLearner}[:len(columns)]...)
		case m.Name == "":
			fmt.Fprintf(app.Stdout, "%s[unstarted]: peerURLs=%s%s\n", app.Name(m.ID), app.Name(peers), learner)
		default:
			fmt.Fprintf(app.Stdout, "%s: name=%s peerURLs=%s clientURLs=%s isLeader=%t%s\n",
				app.Name(m.ID), app.Name(m.Name), app.Name(peers), app.Name(clients), m.ID == leader, learner)
		}
	}
	return table.Flush()
}

func addCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "add NAME PEER_URL",
		Short:   "Add a member and print the settings to start it with",
		Long:    "Add a member and print the settings to start it with. With --peer-urls or --learner, this is \"witanctl v3 member add\".",
		Example: "  witanctl member add infra4 https://10.0.0.4:2380",
		PreRunE: cli.PlainArgs(2, "Provide a name and a single member peerURL"),
		RunE: app.ChangeRun(func(ctx context.Context, c *client.Client, args []string) error {
			added, err := c.AddMember(ctx, args[1:])
			if err != nil {
				return err
			}
			members, err := c.Members(ctx)
			if err != nil {
				return fmt.Errorf("member %s was added, but the members cannot be listed: %w", added.ID, err)
			}
			var peers []string
			for _, m := range members {
				if m.ID == added.ID {
					m.Name = args[0]
				}
				for _, u := range m.PeerURLs {
					peers = append(peers, m.Name+"="+u)
				}
			}
			cluster := strings.Join(peers, ",")
			return app.Result(map[string]string{"id": added.ID, "name": args[0], "initialCluster": cluster},
				"Added member named %s with ID %s to cluster\n\nETCD_NAME=%q\nETCD_INITIAL_CLUSTER=%q\nETCD_INITIAL_CLUSTER_STATE=\"existing\"",
				args[0], added.ID, args[0], cluster)
		}),
	}
}

func updateCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "update ID PEER_URL[,PEER_URL...]",
		Short:   "Change the peer URLs of a member",
		Long:    "Change the peer URLs of a member. With --peer-urls, this is \"witanctl v3 member update\".",
		Example: "  witanctl member update 8e9e05c52164694d https://10.0.1.4:2380",
		PreRunE: cli.PlainArgs(2, "Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)"),
		RunE: app.ChangeRun(func(ctx context.Context, c *client.Client, args []string) error {
			if err := c.UpdateMember(ctx, args[0], strings.Split(args[1], ",")); err != nil {
				return err
			}
			return app.Result(map[string]string{"id": args[0]}, "Updated member with ID %s in cluster", args[0])
		}),
	}
}

func removeCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "remove ID",
		Short:   "Remove a member permanently",
		Example: "  witanctl member remove 8e9e05c52164694d",
		PreRunE: cli.PlainArgs(1, "Provide a single member ID"),
		RunE: app.ChangeRun(func(ctx context.Context, c *client.Client, args []string) error {
			if err := requireMember(ctx, c, args[0]); err != nil {
				return err
			}
			err := c.RemoveMember(ctx, args[0])
			if response, ok := errors.AsType[*client.Error](err); err != nil && (!ok || response.Status != http.StatusGone) {
				return cli.Plainf("Received an error trying to remove member %s: %w", args[0], err)
			}
			return app.Result(map[string]string{"id": args[0]}, "Removed member %s from cluster", args[0])
		}),
	}
}

// requireMember does not accept a name, because names need not be unique.
func requireMember(ctx context.Context, c *client.Client, id string) error {
	members, err := c.Members(ctx)
	if err != nil {
		return err
	}
	hint := ""
	for _, m := range members {
		switch id {
		case m.ID:
			return nil
		case m.Name:
			hint = fmt.Sprintf(" The member with that name has the ID %s.", m.ID)
		}
	}
	return cli.Plainf("Couldn't find a member in the cluster with an ID of %s.%s", id, hint)
}
