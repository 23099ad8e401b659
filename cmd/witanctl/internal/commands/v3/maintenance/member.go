package maintenance

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
)

type members struct {
	app         *cli.App
	peerURLs    string
	learner     bool
	consistency cli.Consistency
}

func memberCommand(app *cli.App) *cobra.Command {
	m, one := &members{app: app}, cli.V3Args(1, 1)
	list := &cobra.Command{
		Use: "list", Short: "List the members: ID, status, name, peer URLs, client URLs, learner", Example: "  witanctl v3 member list -w table",
		PreRunE: cli.V3Args(0, 0), RunE: m.list,
	}
	m.consistency.Bind(list.Flags())
	add := &cobra.Command{
		Use: "add NAME --peer-urls URLS", Short: "Add a member and print the settings to start it with",
		Example: "  witanctl member add infra4 --peer-urls https://10.0.0.4:2380 --learner", PreRunE: m.needURLs, RunE: m.add,
	}
	add.Flags().BoolVar(&m.learner, "learner", false, "add the member as a learner, which replicates the data but does not vote until it is promoted")
	update := &cobra.Command{
		Use: "update ID --peer-urls URLS", Short: "Change the peer URLs of a member",
		Example: "  witanctl member update 8e9e05c52164694d --peer-urls https://10.0.1.4:2380", PreRunE: m.needURLs, RunE: m.update,
	}
	for _, cmd := range []*cobra.Command{add, update} {
		cmd.Flags().StringVar(&m.peerURLs, "peer-urls", "", "the member's peer `URLs`, separated by commas")
	}
	cmd := &cobra.Command{Use: "member", Short: "List, add, promote, update and remove members"}
	cmd.AddCommand(list, add, update, &cobra.Command{
		Use: "remove ID", Short: "Remove a member permanently", Example: "  witanctl v3 member remove 8e9e05c52164694d",
		PreRunE: one, RunE: m.change("removed from", func(ctx context.Context, c pb.ClusterClient, id uint64) (memberResponse, error) {
			return c.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: id})
		}),
	}, &cobra.Command{
		Use: "promote ID", Short: "Make a learner a voting member, once it has caught up", Example: "  witanctl member promote 8e9e05c52164694d",
		PreRunE: one, RunE: m.change("promoted in", func(ctx context.Context, c pb.ClusterClient, id uint64) (memberResponse, error) {
			return c.MemberPromote(ctx, &pb.MemberPromoteRequest{ID: id})
		}),
	})
	return cmd
}

func (m *members) list(cmd *cobra.Command, _ []string) error {
	serializable, err := m.consistency.Serializable()
	if err != nil {
		return err
	}
	return m.app.DoV3(cmd.Context(), func(ctx context.Context, c *clientv3.Client) error {
		r, err := clientv3.RetryClusterClient(c).MemberList(ctx, &pb.MemberListRequest{Linearizable: !serializable})
		if err != nil {
			return err
		}
		return output.Print(cmd.Context(), m.app, memberResult(m.app, r))
	})
}

// change returns a RunE for a call about the member whose id is the argument.
func (m *members) change(done string, call func(context.Context, pb.ClusterClient, uint64) (memberResponse, error)) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		id, err := parseMemberID(args[0])
		if err != nil {
			return err
		}
		m.app.WaitForServer(cmd)
		return output.Call(cmd, m.app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
			r, err := call(ctx, clientv3.RetryClusterClient(c), id)
			if err != nil {
				return output.Result{}, err
			}
			result := memberResult(m.app, r)
			result.Simple = func(p *output.Printer) {
				p.Linef("Member %16x %s cluster %16x", id, done, r.GetHeader().GetClusterId())
			}
			return result, nil
		})
	}
}

// needURLs is the PreRunE of the commands with one argument and --peer-urls.
func (m *members) needURLs(cmd *cobra.Command, args []string) error {
	if err := cli.V3Args(1, 1)(cmd, args); err != nil {
		return err
	}
	if m.peerURLs == "" {
		return cli.BadArgsf("--peer-urls is required")
	}
	return nil
}

// urls checks --peer-urls before they are sent, because etcd 3.7 dies of one that it cannot parse.
func (m *members) urls() ([]string, error) {
	urls := strings.Split(m.peerURLs, ",")
	if _, err := types.NewURLs(urls); err != nil {
		return nil, fmt.Errorf("--peer-urls: %w", err)
	}
	return urls, nil
}

func (m *members) update(cmd *cobra.Command, args []string) error {
	urls, err := m.urls()
	if err != nil {
		return err
	}
	return m.change("updated in", func(ctx context.Context, c pb.ClusterClient, id uint64) (memberResponse, error) {
		return c.MemberUpdate(ctx, &pb.MemberUpdateRequest{ID: id, PeerURLs: urls})
	})(cmd, args)
}

func (m *members) add(cmd *cobra.Command, args []string) error {
	urls, err := m.urls()
	if err != nil {
		return err
	}
	m.app.WaitForServer(cmd)
	return output.Call(cmd, m.app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		r, err := clientv3.RetryClusterClient(c).MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: urls, IsLearner: m.learner})
		if err != nil {
			return output.Result{}, err
		}
		result := memberResult(m.app, r)
		result.Simple = func(p *output.Printer) { m.printSettings(p, args[0], r) }
		return result, nil
	})
}

func (m *members) printSettings(p *output.Printer, name string, r *pb.MemberAddResponse) {
	var peers []string
	for _, member := range r.Members {
		known := member.Name
		if member.ID == r.Member.GetID() {
			known = name
		}
		for _, url := range member.PeerURLs {
			peers = append(peers, known+"="+url)
		}
	}
	role := ""
	if r.Member.GetIsLearner() {
		role = " as learner"
	}
	p.Linef("Member %16x added%s to cluster %16x\n", r.Member.GetID(), role, r.Header.GetClusterId())
	p.Linef("ETCD_NAME=%q", name)
	p.Linef("ETCD_INITIAL_CLUSTER=%q", strings.Join(peers, ","))
	p.Linef("ETCD_INITIAL_ADVERTISE_PEER_URLS=%q", m.peerURLs)
	p.Linef("ETCD_INITIAL_CLUSTER_STATE=%q", "existing")
}
