// Package maintenance has etcdctl v3's commands for members and their upkeep: member,
// endpoint, alarm, defrag, move-leader, downgrade and snapshot.
package maintenance

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
)

// Commands returns the commands of this package, except snapshot.
func Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{
		memberCommand(app), endpointCommand(app), alarmCommand(app), defragCommand(app), moveLeaderCommand(app), downgradeCommand(app),
	}
}

func parseMemberID(text string) (uint64, error) {
	id, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return 0, cli.BadArgsf("bad member ID %q: it is hexadecimal, as 'witanctl member list' prints it", text)
	}
	return id, nil
}

// maintenance returns the service on the client's own connection. clientv3's methods would make another.
func maintenance(c *clientv3.Client) pb.MaintenanceClient {
	return clientv3.RetryMaintenanceClient(c, c.ActiveConnection())
}

func alarmCommand(app *cli.App) *cobra.Command {
	run := func(call func(context.Context, *clientv3.Client) (*clientv3.AlarmResponse, error)) func(*cobra.Command, []string) error {
		return func(cmd *cobra.Command, _ []string) error {
			return output.Call(cmd, app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
				r, err := call(ctx, c)
				return alarms((*pb.AlarmResponse)(r)), err
			})
		}
	}
	cmd := &cobra.Command{Use: "alarm", Short: "List and disarm the alarms of the members"}
	cmd.AddCommand(&cobra.Command{
		Use: "list", Short: "List the alarms, such as NOSPACE", Example: "  witanctl alarm list", PreRunE: cli.V3Args(0, 0),
		RunE: run(func(ctx context.Context, c *clientv3.Client) (*clientv3.AlarmResponse, error) {
			return c.AlarmList(ctx)
		}),
	}, &cobra.Command{
		Use: "disarm", Short: "Disarm all alarms, and list them", Example: "  witanctl alarm disarm", PreRunE: cli.V3Args(0, 0),
		RunE: run(func(ctx context.Context, c *clientv3.Client) (*clientv3.AlarmResponse, error) {
			return c.AlarmDisarm(ctx, &clientv3.AlarmMember{})
		}),
	})
	return cmd
}

func alarms(r *pb.AlarmResponse) output.Result {
	return output.Result{
		Message: r,
		Simple: func(p *output.Printer) {
			for _, alarm := range r.Alarms {
				p.Linef("memberID:%d alarm:%s ", alarm.MemberID, alarm.Alarm) // the last space is etcdctl's
			}
		},
		Fields: func(p *output.Printer) {
			p.Header(r.Header)
			for _, alarm := range r.Alarms {
				p.ID("MemberID", alarm.MemberID)
				p.Field("AlarmType", alarm.Alarm)
				p.Linef("")
			}
		},
	}
}

func moveLeaderCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "move-leader ID",
		Short:   "Make another member the leader",
		Long:    "Transfer leadership of all Raft groups that the leader leads to another member. --endpoints must include the current leader.",
		Example: "  witanctl move-leader 8e9e05c52164694d",
		PreRunE: cli.V3Args(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			target, err := parseMemberID(args[0])
			if err == nil {
				err = output.Reject(app, cli.FormatTable)
			}
			if err != nil {
				return err
			}
			return moveLeader(cmd.Context(), app, target)
		},
	}
}

func moveLeader(ctx context.Context, app *cli.App, target uint64) error {
	t, err := findTargets(ctx, app, false)
	if err != nil {
		return err
	}
	var unreached error
	for _, o := range askEach(ctx, t, status) {
		if o.err != nil {
			unreached = fmt.Errorf("no leader was found, and %s does not answer: %w", o.endpoint, o.err)
		} else if leader := o.value.Leader; leader == o.value.Header.GetMemberId() {
			moved := ask(ctx, t, o.endpoint, func(ctx context.Context, c *clientv3.Client) (*pb.MoveLeaderResponse, error) {
				return maintenance(c).MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: target})
			})
			if moved.err != nil {
				return moved.err
			}
			return output.Print(ctx, app, output.Line(moved.value, "Leadership transferred from %x to %x", leader, target))
		}
	}
	if unreached != nil {
		return unreached
	}
	return cli.BadArgsf("no leader endpoint given at %v; 'witanctl endpoint status --cluster' shows the leader", t.endpoints)
}

func downgradeCommand(app *cli.App) *cobra.Command {
	step := func(name, operand, short string, action pb.DowngradeRequest_DowngradeAction) *cobra.Command {
		operands, example := 0, "  witanctl downgrade "+name
		if operand != "" {
			operands, example = 1, example+" 3.6"
		}
		return &cobra.Command{
			Use: name + operand, Short: short, Example: example, PreRunE: cli.V3Args(operands, operands),
			RunE: func(cmd *cobra.Command, args []string) error {
				return output.Call(cmd, app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
					r, err := maintenance(c).Downgrade(ctx, &pb.DowngradeRequest{Action: action, Version: cli.Arg(args, 0, "")})
					return output.Line(r, "Downgrade %s success, cluster version %s", name, r.GetVersion()), err
				})
			},
		}
	}
	cmd := &cobra.Command{
		Use: "downgrade", Short: "Prepare an etcd cluster for a downgrade",
		Long: "Prepare an etcd cluster for a downgrade. witan members reject these commands, because witan has its own cluster versions. To downgrade witan, see docs/upgrade.md.",
	}
	cmd.AddCommand(
		step("validate", " VERSION", "Check that the cluster can be downgraded to a version", pb.DowngradeRequest_VALIDATE),
		step("enable", " VERSION", "Begin the downgrade", pb.DowngradeRequest_ENABLE),
		step("cancel", "", "Cancel the downgrade", pb.DowngradeRequest_CANCEL))
	return cmd
}
