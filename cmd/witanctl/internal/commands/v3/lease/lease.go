// Package lease has etcdctl v3's command lease.
package lease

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

type commands struct {
	app        *cli.App
	keys, once bool
}

// Commands returns the commands of this package.
func Commands(app *cli.App) []*cobra.Command {
	l, one := &commands{app: app}, cli.V3Args(1, 1)
	timeToLive := &cobra.Command{
		Use: "timetolive ID", Short: "Show how long a lease has left", Example: "  witanctl lease timetolive --keys 694d77aa9e38260f",
		PreRunE: one, RunE: withID(l.timeToLive),
	}
	timeToLive.Flags().BoolVar(&l.keys, "keys", false, "also list the keys attached to the lease")
	keepAlive := &cobra.Command{
		Use: "keep-alive ID", Short: "Renew a lease until interrupted", Example: "  witanctl lease keep-alive 694d77aa9e38260f",
		PreRunE: one, RunE: withID(l.keepAlive),
	}
	keepAlive.Flags().BoolVar(&l.once, "once", false, "renew the lease once and exit")
	cmd := &cobra.Command{Use: "lease", Short: "Manage leases, which make v3 keys expire"}
	cmd.AddCommand(timeToLive, keepAlive, &cobra.Command{
		Use: "grant SECONDS", Short: "Create a lease and print its id", Example: "  witanctl lease grant 60",
		PreRunE: one, RunE: l.grant,
	}, &cobra.Command{
		Use: "revoke ID", Short: "Revoke a lease and remove its keys", Example: "  witanctl lease revoke 694d77aa9e38260f",
		PreRunE: one, RunE: withID(l.revoke),
	}, &cobra.Command{
		Use: "list", Short: "List the leases", Example: "  witanctl lease list",
		PreRunE: cli.V3Args(0, 0), RunE: l.list,
	})
	return []*cobra.Command{cmd}
}

func withID(run func(*cobra.Command, clientv3.LeaseID) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		id, err := cli.ParseLease(args[0])
		if err != nil {
			return err
		}
		return run(cmd, id)
	}
}

// failed gives an error the exit code that etcdctl has for list, timetolive and keep-alive.
func failed(err error) error { return cli.Failf(cli.ExitConnection, "%w", err) }

// ttlFields prints what the responses about one lease have in common.
func ttlFields(header *pb.ResponseHeader, id clientv3.LeaseID, ttl int64) func(*output.Printer) {
	return func(p *output.Printer) {
		p.Header(header)
		p.Lease("ID", int64(id))
		p.Field("TTL", ttl)
	}
}

func (l *commands) grant(cmd *cobra.Command, args []string) error {
	ttl, err := strconv.ParseInt(args[0], 10, 64)
	if err != nil {
		return cli.BadArgsf("bad TTL %q: give a number of seconds", args[0])
	}
	return output.Call(cmd, l.app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		r, err := c.Grant(ctx, ttl)
		if err != nil {
			return output.Result{}, fmt.Errorf("failed to grant lease (%w)", err)
		}
		result := output.Line(&pb.LeaseGrantResponse{Header: r.ResponseHeader, ID: int64(r.ID), TTL: r.TTL}, "lease %016x granted with TTL(%ds)", r.ID, r.TTL)
		result.JSON, result.Fields = r, ttlFields(r.ResponseHeader, r.ID, r.TTL)
		return result, nil
	})
}

func (l *commands) revoke(cmd *cobra.Command, id clientv3.LeaseID) error {
	return output.Call(cmd, l.app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		r, err := c.Revoke(ctx, id)
		if err != nil {
			return output.Result{}, fmt.Errorf("failed to revoke lease (%w)", err)
		}
		return output.Line((*pb.LeaseRevokeResponse)(r), "lease %016x revoked", id), nil
	})
}

func (l *commands) timeToLive(cmd *cobra.Command, id clientv3.LeaseID) error {
	var opts []clientv3.LeaseOption
	if l.keys {
		opts = append(opts, clientv3.WithAttachedKeys())
	}
	return output.Call(cmd, l.app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		r, err := c.TimeToLive(ctx, id, opts...)
		if err != nil {
			return output.Result{}, failed(err)
		}
		return output.Result{
			Message: &pb.LeaseTimeToLiveResponse{Header: r.ResponseHeader, ID: int64(r.ID), TTL: r.TTL, GrantedTTL: r.GrantedTTL, Keys: r.Keys},
			JSON:    r,
			Simple: func(p *output.Printer) {
				switch line := fmt.Sprintf("lease %016x granted with TTL(%ds), remaining(%ds)", r.ID, r.GrantedTTL, r.TTL); {
				case r.GrantedTTL == 0 && r.TTL == -1:
					p.Linef("lease %016x already expired", r.ID)
				case l.keys:
					p.Linef("%s, attached keys(%s)", line, p.Name(fmt.Sprintf("%s", r.Keys)))
				default:
					p.Linef("%s", line)
				}
			},
			Fields: func(p *output.Printer) {
				ttlFields(r.ResponseHeader, r.ID, r.TTL)(p)
				p.Field("GrantedTTL", r.GrantedTTL)
				for _, key := range r.Keys {
					p.Field("Key", key)
				}
			},
		}, nil
	})
}

func (l *commands) list(cmd *cobra.Command, _ []string) error {
	return output.Call(cmd, l.app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		r, err := c.Leases(ctx)
		if err != nil {
			return output.Result{}, failed(err)
		}
		message := &pb.LeaseLeasesResponse{Header: r.ResponseHeader}
		for _, lease := range r.Leases {
			message.Leases = append(message.Leases, &pb.LeaseStatus{ID: int64(lease.ID)})
		}
		return output.Result{
			Message: message, JSON: r,
			Simple: func(p *output.Printer) {
				p.Linef("found %d leases", len(r.Leases))
				for _, lease := range r.Leases {
					p.Linef("%016x", lease.ID)
				}
			},
			Fields: func(p *output.Printer) {
				p.Header(r.ResponseHeader)
				for _, lease := range message.Leases {
					p.Lease("ID", lease.ID)
				}
			},
		}, nil
	})
}

func (l *commands) keepAlive(cmd *cobra.Command, id clientv3.LeaseID) error {
	if l.once {
		return output.Call(cmd, l.app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
			r, err := c.KeepAliveOnce(ctx, id)
			if err != nil {
				return output.Result{}, failed(err)
			}
			return renewed(r), nil
		})
	}
	if err := output.Reject(l.app, cli.FormatTable); err != nil {
		return err
	}
	ctx := cmd.Context()
	l.app.KeepRunning()
	c, err := l.app.V3Client(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := l.renew(ctx, c, id); ctx.Err() != nil {
		return nil
	} else if err != nil || !l.app.Simple() {
		return err
	}
	return l.app.Printf("lease %016x expired or revoked.\n", id)
}

func renewed(r *clientv3.LeaseKeepAliveResponse) output.Result {
	result := output.Line(&pb.LeaseKeepAliveResponse{Header: r.ResponseHeader, ID: int64(r.ID), TTL: r.TTL}, "lease %016x keepalived with TTL(%d)", r.ID, r.TTL)
	result.JSON, result.Fields = r, ttlFields(r.ResponseHeader, r.ID, r.TTL)
	return result
}
