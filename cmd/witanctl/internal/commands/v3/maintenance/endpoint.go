package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
)

func endpointCommand(app *cli.App) *cobra.Command {
	var revision int64
	hashKV := eachEndpoint(app, &cobra.Command{
		Use:     "hashkv",
		Short:   "Print a hash of each endpoint's v3 history",
		Long:    "Print each endpoint, its hash and the revision that was hashed. Members have the same hash if they are at the same revision and were compacted at the same revision.",
		Example: "  witanctl endpoint hashkv --cluster --rev 1200",
	}, func(ctx context.Context, t *targets) (output.Result, error) { return hashes(ctx, t, revision) })
	hashKV.Flags().Int64Var(&revision, "rev", 0, "hash up to this `revision` (default: the latest)")
	cmd := &cobra.Command{Use: "endpoint", Short: "Check endpoints through the v3 API"}
	cmd.AddCommand(hashKV, eachEndpoint(app, &cobra.Command{
		Use:   "status",
		Short: "Print each endpoint's version, size and Raft state",
		Long: `For each endpoint, print its address, ID, version and size, whether it is the
leader for the v3 keys, whether it is a learner, its Raft term, index and applied
index, and any errors. Use -w json for more fields.`,
		Example: "  witanctl endpoint status --cluster -w table",
	}, statuses), eachEndpoint(app, &cobra.Command{
		Use:     "health",
		Short:   "Check that each endpoint answers a linearizable read, and has no alarm",
		Example: "  witanctl v3 endpoint health --cluster",
	}, health))
	return cmd
}

// eachEndpoint completes a command whose result is printed even if some endpoints have failed.
func eachEndpoint(app *cli.App, cmd *cobra.Command, collect func(context.Context, *targets) (output.Result, error)) *cobra.Command {
	var all bool
	bindCluster(cmd, &all)
	cmd.PreRunE = cli.V3Args(0, 0)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := output.Reject(app, cli.FormatProtobuf); err != nil {
			return err
		}
		t, err := findTargets(cmd.Context(), app, all)
		if err != nil {
			return err
		}
		result, err := collect(cmd.Context(), t)
		return cmp.Or(output.Print(cmd.Context(), app, result), err)
	}
	return cmd
}

func status(ctx context.Context, c *clientv3.Client) (*pb.StatusResponse, error) {
	return maintenance(c).Status(ctx, &pb.StatusRequest{})
}

// statuses has the columns of etcdctl 3.4 and 3.5, which scripts count. 3.6 has put more between them.
func statuses(ctx context.Context, t *targets) (output.Result, error) {
	outcomes, err := succeeded(t.app, "status", askEach(ctx, t, status))
	result := output.Result{Heading: []string{
		"ENDPOINT", "ID", "VERSION", "DB SIZE", "IS LEADER", "IS LEARNER", "RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "ERRORS",
	}}
	var doc []map[string]any
	for _, o := range outcomes {
		s, id := o.value, o.value.Header.GetMemberId()
		doc = append(doc, map[string]any{"Endpoint": o.endpoint, "Status": s})
		result.Rows = append(result.Rows, cells(o.endpoint, fmt.Sprintf("%x", id), s.Version, humanize.Bytes(uint64(s.DbSize)),
			s.Leader == id, s.IsLearner, s.RaftTerm, s.RaftIndex, s.RaftAppliedIndex, strings.Join(s.Errors, ", ")))
	}
	result.JSON, result.Fields = doc, func(p *output.Printer) {
		for _, o := range outcomes {
			statusFields(p, o.endpoint, o.value)
		}
	}
	return result, err
}

func statusFields(p *output.Printer, endpoint string, s *pb.StatusResponse) {
	p.Header(s.Header)
	p.Field("Version", s.Version)
	p.Field("StorageVersion", s.StorageVersion)
	p.Field("DBSize", s.DbSize)
	p.Field("DBSizeInUse", s.DbSizeInUse)
	p.Field("DBSizeQuota", s.DbSizeQuota)
	p.Field("Leader", s.Leader)
	p.Field("IsLearner", s.IsLearner)
	p.Field("RaftIndex", s.RaftIndex)
	p.Field("RaftTerm", s.RaftTerm)
	p.Field("RaftAppliedIndex", s.RaftAppliedIndex)
	p.Field("Errors", s.Errors)
	p.Field("Endpoint", endpoint)
	p.Field("DowngradeTargetVersion", s.DowngradeInfo.GetTargetVersion())
	p.Field("DowngradeEnabled", s.DowngradeInfo.GetEnabled())
	p.Linef("")
}

func hashes(ctx context.Context, t *targets, revision int64) (output.Result, error) {
	outcomes, err := succeeded(t.app, "hash", askEach(ctx, t, func(ctx context.Context, c *clientv3.Client) (*pb.HashKVResponse, error) {
		return maintenance(c).HashKV(ctx, &pb.HashKVRequest{Revision: revision})
	}))
	type entry struct {
		Endpoint string
		HashKV   *pb.HashKVResponse
	}
	var doc []entry
	result := output.Result{Heading: []string{"ENDPOINT", "HASH", "HASH REVISION"}}
	for _, o := range outcomes {
		doc = append(doc, entry{o.endpoint, o.value})
		result.Rows = append(result.Rows, cells(o.endpoint, o.value.Hash, o.value.HashRevision))
	}
	result.JSON, result.Fields = doc, func(p *output.Printer) {
		for _, e := range doc {
			p.Header(e.HashKV.Header)
			p.Field("Endpoint", e.Endpoint)
			p.Field("Hash", e.HashKV.Hash)
			p.Field("HashRevision", e.HashKV.HashRevision)
			p.Linef("")
		}
	}
	return result, err
}

// checkHealth counts a rejection for lack of permission as a response.
func checkHealth(ctx context.Context, c *clientv3.Client) (none struct{}, _ error) {
	if _, err := c.Get(ctx, "health"); err != nil && cli.V3Code(err) != codes.PermissionDenied {
		return none, err
	}
	list, err := c.AlarmList(ctx)
	if cli.V3Code(err) == codes.PermissionDenied {
		return none, nil
	} else if err != nil || len(list.Alarms) == 0 {
		return none, err
	}
	text := "Active Alarm(s):"
	for _, alarm := range list.Alarms {
		text += " " + alarm.Alarm.String()
	}
	return none, errors.New(text)
}

func health(ctx context.Context, t *targets) (_ output.Result, unhealthy error) {
	var doc []cli.EndpointHealth
	result := output.Result{Heading: []string{"ENDPOINT", "HEALTH", "TOOK", "ERROR"}}
	for _, o := range askEach(ctx, t, checkHealth) {
		h := cli.EndpointHealth{Endpoint: o.endpoint, Health: o.err == nil, Took: o.took.String()}
		if o.err != nil {
			h.Error, unhealthy = cli.Message(o.err), errors.New("unhealthy cluster")
		}
		doc, result.Rows = append(doc, h), append(result.Rows, cells(h.Endpoint, h.Health, h.Took, h.Error))
	}
	t.app.WarnOfSeveralClusters(ctx, t.dialer.Probe, doc)
	result.JSON = doc
	result.Simple = func(*output.Printer) {
		for _, h := range doc {
			t.app.PrintHealth(h)
		}
	}
	result.Fields = func(p *output.Printer) {
		for _, h := range doc {
			p.Field("Endpoint", h.Endpoint)
			p.Linef("%q : %t\n%q : %s\n%q : %s\n", "Health", h.Health, "Took", h.Took, "Error", h.Error)
		}
	}
	return result, unhealthy
}

func cells(values ...any) []string {
	row := make([]string, len(values))
	for i, value := range values {
		row[i] = fmt.Sprint(value)
	}
	return row
}
