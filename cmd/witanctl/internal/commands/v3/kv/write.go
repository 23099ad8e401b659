package kv

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// rangeDelay is the time that a person gets to stop a del that names two keys.
const rangeDelay = 2 * time.Second

type putRequest struct {
	lease                            string
	prevKV, ignoreValue, ignoreLease bool
}

func putCommand(app *cli.App) *cobra.Command {
	var p putRequest
	cmd := &cobra.Command{
		Use:         "put KEY [VALUE]",
		Short:       "Set a v3 key",
		Long:        "Set a v3 key. If you omit VALUE, the value is read from standard input, which must not be empty.",
		Example:     "  witanctl put greeting hello\n  witanctl put logo < logo.png\n  witanctl put --lease 694d77aa9e38260f worker/1 alive",
		Annotations: map[string]string{cli.TakesValue: ""},
		RunE:        func(cmd *cobra.Command, args []string) error { return p.run(cmd, app, firstTwo(app, args)) },
	}
	p.bind(cmd.Flags())
	return cmd
}

func (p *putRequest) bind(flags *pflag.FlagSet) {
	flags.StringVar(&p.lease, "lease", "0", "attach the key to the lease with this hexadecimal `id`; the key is removed when the lease expires or is revoked")
	flags.BoolVar(&p.prevKV, "prev-kv", false, "also print the previous key and value")
	flags.BoolVar(&p.ignoreValue, "ignore-value", false, "keep the value of the key, which must exist")
	flags.BoolVar(&p.ignoreLease, "ignore-lease", false, "keep the lease of the key, which must exist")
}

func (p *putRequest) op(args []string) (clientv3.Op, error) {
	lease, err := cli.ParseLease(p.lease)
	switch {
	case p.ignoreValue && len(args) != 1:
		err = cli.BadArgsf("put --ignore-value takes only a key")
	case !p.ignoreValue && len(args) != 2:
		err = cli.BadArgsf("put needs a key, and a value as an argument or on standard input; '' is an empty value")
	}
	opts := switches(map[*bool]clientv3.OpOption{
		&p.prevKV: clientv3.WithPrevKV(), &p.ignoreValue: clientv3.WithIgnoreValue(), &p.ignoreLease: clientv3.WithIgnoreLease(),
	})
	return clientv3.OpPut(cli.Arg(args, 0, ""), cli.Arg(args, 1, ""), append(opts, clientv3.WithLease(lease))...), err
}

func (p *putRequest) run(cmd *cobra.Command, app *cli.App, args []string) error {
	if len(args) == 1 && !p.ignoreValue {
		if err := app.AskCredentials(cmd.Context()); err != nil {
			return err
		}
		value, err := app.ReadInput(cmd.Context(), "-")
		if err != nil {
			return err
		}
		if len(value) > 0 {
			args = append(args, string(value))
		}
	}
	op, err := p.op(args)
	if err != nil {
		return err
	}
	return output.Call(cmd, app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		r, err := c.Do(ctx, op)
		return output.Put((*pb.PutResponse)(r.Put())), err
	})
}

type delRequest struct {
	rangeFlags           cli.V3Range
	prevKV, isRange, all bool
	likeEtcdctl          bool // an empty prefix needs no --all
}

func delCommand(app *cli.App) *cobra.Command {
	var d delRequest
	cmd := &cobra.Command{
		Use:   "del KEY [RANGE_END]",
		Short: "Remove a v3 key or a range of keys",
		Long: `Remove a v3 key, or all keys from KEY up to but not including RANGE_END, and print
the number of keys removed. An empty KEY with --prefix or --from-key selects all
keys, so it needs --all, except under the name etcdctl.`,
		Example: "  witanctl del greeting\n  witanctl del --prefix /app/",
		RunE:    func(cmd *cobra.Command, args []string) error { return d.run(cmd, app, args) },
	}
	d.bind(cmd.Flags())
	return cmd
}

func (d *delRequest) bind(flags *pflag.FlagSet) {
	d.rangeFlags.Bind(flags)
	flags.BoolVar(&d.prevKV, "prev-kv", false, "also print the removed keys and values")
	flags.BoolVar(&d.all, "all", false, "confirm that an empty KEY is meant to remove all keys")
	flags.BoolVar(&d.isRange, "range", false, "confirm that you want to remove a range; otherwise, on a terminal, RANGE_END causes a warning and a two-second pause for Ctrl-C")
}

func (d *delRequest) op(args []string) (clientv3.Op, error) {
	key, end, err := d.rangeFlags.Range(args)
	switch selectsAll := key == "\x00" && end == "\x00"; {
	case err != nil:
	case selectsAll && !d.all && !d.likeEtcdctl: // an unset shell variable must not mean "everything"
		err = cli.BadArgsf("the key is empty, so this would remove all keys; add --all if you mean that")
	case d.all && !selectsAll:
		err = cli.BadArgsf("--all is only for removing all keys, as in: del --prefix '' --all")
	}
	opts := []clientv3.OpOption{clientv3.WithRange(end)}
	if d.prevKV {
		opts = append(opts, clientv3.WithPrevKV())
	}
	return clientv3.OpDelete(key, opts...), err
}

func (d *delRequest) run(cmd *cobra.Command, app *cli.App, args []string) error {
	d.likeEtcdctl = app.IsEtcdctl()
	op, err := d.op(args)
	if err != nil {
		return err
	}
	if len(args) == 2 && !d.isRange && cli.IsTerminal(app.Stderr) {
		app.Warnf("Warning: this removes all keys from %q up to %q. Ctrl-C stops it within %v; --range does not wait.", args[0], args[1], rangeDelay)
		if !ctxtime.Sleep(cmd.Context(), rangeDelay) {
			return cmd.Context().Err()
		}
	}
	return output.Call(cmd, app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
		r, err := c.Do(ctx, op)
		otherapi.Found(ctx, err != nil || r.Del().Deleted > 0)
		return output.Delete((*pb.DeleteRangeResponse)(r.Del())), err
	})
}
