package kv

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
)

var (
	sortOrders  = map[string]clientv3.SortOrder{"": clientv3.SortNone, "ASCEND": clientv3.SortAscend, "DESCEND": clientv3.SortDescend}
	sortTargets = map[string]clientv3.SortTarget{
		"": clientv3.SortByKey, "KEY": clientv3.SortByKey, "VALUE": clientv3.SortByValue, "VERSION": clientv3.SortByVersion,
		"CREATE": clientv3.SortByCreateRevision, "MODIFY": clientv3.SortByModRevision,
	}
)

type getRequest struct {
	rangeFlags                           cli.V3Range
	consistency                          cli.Consistency
	order, sortBy                        string
	limit                                int64
	at                                   cli.Point[int64]
	minCreate, maxCreate, minMod, maxMod int64
	keysOnly, countOnly, valueOnly       bool
	stream                               bool
}

func getCommand(app *cli.App) *cobra.Command {
	var g getRequest
	cmd := &cobra.Command{
		Use:   "get KEY [RANGE_END]",
		Short: "Print a v3 key or a range of keys",
		Long:  "Print each key on one line and its value on the next. If the key does not exist, the command prints nothing and succeeds.",
		Example: `  witanctl v3 get greeting --print-value-only
  witanctl v3 get --prefix /app/ --keys-only
  witanctl v3 get --prefix '' --count-only`,
		RunE: func(cmd *cobra.Command, args []string) error { return g.run(cmd, app, firstTwo(app, args)) },
	}
	g.bind(cmd.Flags())
	return cmd
}

func (g *getRequest) bind(flags *pflag.FlagSet) {
	g.rangeFlags.Bind(flags)
	g.consistency.Bind(flags)
	flags.StringVar(&g.order, "order", "", "sort order: ASCEND or DESCEND")
	flags.StringVar(&g.sortBy, "sort-by", "", "field to sort by: KEY, VALUE, VERSION, CREATE or MODIFY")
	flags.Int64Var(&g.limit, "limit", 0, "print at most this `number` of keys")
	g.at.Bind(flags, "rev")
	flags.Int64Var(&g.minCreate, "min-create-rev", 0, "only keys created at or after this `revision`")
	flags.Int64Var(&g.maxCreate, "max-create-rev", 0, "only keys created at or before this `revision`")
	flags.Int64Var(&g.minMod, "min-mod-rev", 0, "only keys last changed at or after this `revision`")
	flags.Int64Var(&g.maxMod, "max-mod-rev", 0, "only keys last changed at or before this `revision`")
	flags.BoolVar(&g.keysOnly, "keys-only", false, "leave the values empty")
	flags.BoolVar(&g.countOnly, "count-only", false, "print only the number of keys")
	flags.BoolVar(&g.valueOnly, "print-value-only", false, "print only the values")
	flags.BoolVar(&g.stream, "stream", false, "receive the range as a stream of smaller responses")
}

func (g *getRequest) options(args []string) (key string, _ []clientv3.OpOption, _ error) {
	key, end, err := g.rangeFlags.Range(args)
	if err != nil {
		return "", nil, err
	}
	serializable, err := g.consistency.Serializable()
	order, knownOrder := sortOrders[strings.ToUpper(g.order)]
	target, knownTarget := sortTargets[strings.ToUpper(g.sortBy)]
	switch {
	case g.keysOnly && g.countOnly:
		err = cli.BadArgsf("--keys-only and --count-only exclude each other")
	case !knownOrder:
		err = cli.Failf(cli.ExitBadFeature, "bad sort order %q; give ASCEND or DESCEND", g.order)
	case !knownTarget:
		err = cli.Failf(cli.ExitBadFeature, "bad sort target %q; give KEY, VALUE, VERSION, CREATE or MODIFY", g.sortBy)
	case g.maxCreate > 0 && g.minCreate > g.maxCreate:
		err = cli.Failf(cli.ExitBadFeature, "--min-create-rev is above --max-create-rev")
	case g.maxMod > 0 && g.minMod > g.maxMod:
		err = cli.Failf(cli.ExitBadFeature, "--min-mod-rev is above --max-mod-rev")
	}
	opts := switches(map[*bool]clientv3.OpOption{
		&serializable: clientv3.WithSerializable(), &g.keysOnly: clientv3.WithKeysOnly(), &g.countOnly: clientv3.WithCountOnly(),
	})
	return key, append(opts, clientv3.WithRange(end), clientv3.WithLimit(g.limit), clientv3.WithRev(max(g.at.Number, 0)), clientv3.WithSort(target, order),
		clientv3.WithMinCreateRev(max(g.minCreate, 0)), clientv3.WithMaxCreateRev(max(g.maxCreate, 0)),
		clientv3.WithMinModRev(max(g.minMod, 0)), clientv3.WithMaxModRev(max(g.maxMod, 0))), err
}

func (g *getRequest) op(args []string) (clientv3.Op, error) {
	if g.at.Time != nil {
		return clientv3.Op{}, cli.BadArgsf("a transaction takes a revision, not a time")
	}
	key, opts, err := g.options(args)
	return clientv3.OpGet(key, opts...), err
}

func (g *getRequest) run(cmd *cobra.Command, app *cli.App, args []string) error {
	key, opts, err := g.options(args)
	if err != nil {
		return err
	}
	if g.valueOnly && !app.Simple() {
		return cli.BadArgsf("--print-value-only is only for --write-out=simple")
	}
	return output.Call(cmd, app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		if err := g.at.Resolve(ctx, app, app.V3Times(c), key); err != nil {
			return output.Result{}, err
		}
		r, err := g.read(ctx, c, key, append(opts, clientv3.WithRev(max(g.at.Number, 0))))
		if err != nil {
			return output.Result{}, err
		}
		otherapi.Found(ctx, r.Count > 0 || len(r.Kvs) > 0)
		return g.result((*pb.RangeResponse)(r)), nil
	})
}

func (g *getRequest) read(ctx context.Context, c *clientv3.Client, key string, opts []clientv3.OpOption) (*clientv3.GetResponse, error) {
	if !g.stream {
		return c.Get(ctx, key, opts...)
	}
	pieces, err := c.GetStream(ctx, key, opts...)
	if err != nil {
		return nil, err
	}
	return clientv3.GetStreamToGetResponse(pieces)
}

func (g *getRequest) result(r *pb.RangeResponse) output.Result {
	result := output.Range(r)
	if g.countOnly {
		result.Simple = func(p *output.Printer) { p.Linef("%d", r.Count) }
	} else if g.valueOnly {
		result.Simple = func(p *output.Printer) {
			for _, kv := range r.Kvs {
				p.Linef("%s", p.Data(kv.Value))
			}
		}
	}
	return result
}
