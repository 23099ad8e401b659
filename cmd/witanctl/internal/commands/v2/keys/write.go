package keys

import (
	"context"
	"math"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// write is one of the six commands that write. They differ only in their options.
type write struct {
	client.SetOptions
	app     *cli.App
	ttl     cli.Seconds
	inOrder bool
}

func setCommand(app *cli.App) *cobra.Command {
	w := &write{app: app}
	cmd := w.bind(&cobra.Command{
		Use:   "set KEY [VALUE]",
		Short: "Write a key",
		Long: `Write a key, and create the directories above it. Without VALUE, standard input
is stored byte for byte. Put -- before a value that looks like a flag.`,
		Example: `  witanctl set /app/db/host db1
  witanctl set /app/config < config.json
  witanctl set /services/web/1 10.0.0.7:80 --ttl 30
  witanctl set /app/db/host db2 --swap-with-value db1`,
	})
	cmd.Flags().StringVar(&w.PrevValue, "swap-with-value", "", "write only if the key has this `value`")
	cmd.Flags().Uint64Var(&w.PrevIndex, "swap-with-index", 0, "write only if the key was last modified at this `index`")
	return cmd
}

func mkCommand(app *cli.App) *cobra.Command {
	w := &write{app: app, SetOptions: client.SetOptions{PrevExist: new(false)}}
	cmd := w.bind(&cobra.Command{
		Use:     "mk KEY [VALUE]",
		Short:   "Create a key; fail if it already exists",
		Example: "  witanctl mk /app/owner alice\n  witanctl mk --in-order /jobs < job.json",
	})
	cmd.Flags().BoolVar(&w.inOrder, "in-order", false, "treat KEY as a directory, and create a key in it whose name is an increasing number")
	return cmd
}

func updateCommand(app *cli.App) *cobra.Command {
	w := &write{app: app, SetOptions: client.SetOptions{PrevExist: new(true)}}
	return w.bind(&cobra.Command{
		Use:     "update KEY [VALUE]",
		Short:   "Update a key; fail if it does not exist",
		Example: "  witanctl update /app/owner bob",
	})
}

func mkdirCommand(app *cli.App) *cobra.Command {
	w := &write{app: app, SetOptions: client.SetOptions{Dir: true, PrevExist: new(false)}}
	return w.bind(&cobra.Command{
		Use:     "mkdir DIR",
		Short:   "Create a directory",
		Example: "  witanctl mkdir /sessions/alice --ttl 600",
	})
}

func setdirCommand(app *cli.App) *cobra.Command {
	w := &write{app: app, SetOptions: client.SetOptions{Dir: true}}
	return w.bind(&cobra.Command{
		Use:     "setdir DIR",
		Short:   "Create a directory, replacing a key of that name",
		Example: "  witanctl setdir /app/features",
	})
}

func updatedirCommand(app *cli.App) *cobra.Command {
	w := &write{app: app, SetOptions: client.SetOptions{Dir: true, PrevExist: new(true)}}
	return w.bind(&cobra.Command{
		Use:     "updatedir DIR",
		Short:   "Set or remove the TTL of a directory",
		Example: "  witanctl updatedir /sessions/alice --ttl 600",
	})
}

func (w *write) bind(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().Var(&w.ttl, "ttl", "expire after this many `seconds`, or a time such as 2d; 0 for never")
	cmd.PreRunE, cmd.RunE = requireKey, w.run
	if !w.Dir {
		cmd.Annotations = map[string]string{cli.TakesValue: ""}
	}
	return cmd
}

func (w *write) run(cmd *cobra.Command, args []string) error {
	if err := checkConditions(w.app, cmd); err != nil {
		return err
	}
	// Connect first: in a pipe, a password comes before the value.
	c, err := w.app.Client(cmd.Context())
	if err != nil {
		return err
	}
	value, err := w.value(cmd.Context(), args)
	if err != nil {
		return err
	}
	ctx, cancel := w.app.Bounded(cmd.Context())
	defer cancel()

	const maxTTL = int64(math.MaxInt64/time.Second) - 1 // no overflow; the server rejects it
	w.TTL = time.Duration(min(max(int64(w.ttl), 0), maxTTL)) * time.Second
	key := keyToWrite(w.app, args[0])
	var r *client.Response
	if w.inOrder {
		r, err = c.CreateInOrder(ctx, key, value, w.TTL)
	} else {
		r, err = c.Set(ctx, key, value, &w.SetOptions)
	}
	if err != nil || w.Dir && w.app.Output == cli.FormatSimple {
		return err
	}
	return printResponse(w.app, r)
}

// value rejects empty input, so that a failed command before a pipe does not erase the key.
func (w *write) value(ctx context.Context, args []string) (string, error) {
	if w.Dir || len(args) > 1 {
		return cli.Arg(args, 1, ""), nil
	}
	data, err := w.app.ReadInput(ctx, "-")
	if err == nil && len(data) == 0 {
		err = cli.Usagef("value required")
	}
	return string(data), err
}
