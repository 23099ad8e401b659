// Package pubsub has the commands publish and subscribe (docs/pubsub.md). recipe.Topic decides which
// message is next; this package hands it to standard output, a command or a webhook.
package pubsub

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

// maxMessage is the most that --max-batch-bytes can allow. It bounds what is read from a pipe.
const maxMessage = 4 << 20

// Commands returns publish and subscribe.
func Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{publishCommand(app), subscribeCommand(app)}
}

func newTopic(c *client.Client, name string) recipe.Topic {
	return recipe.Topic{Client: c, Dir: cli.Directory("/topics", name)}
}

// topicAnd accepts a topic and at most so many further arguments.
func topicAnd(most int) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) == 0 || client.CleanKey(args[0]) == "/":
			return errors.New("a topic is required")
		case len(args)-1 > most:
			return errors.New("too many arguments")
		}
		return nil
	}
}

func publishCommand(app *cli.App) *cobra.Command {
	keep := cli.TTL{Duration: recipe.DefaultKeep}
	cmd := &cobra.Command{
		Use:   "publish TOPIC [MESSAGE]",
		Short: "Send a message to the subscribers of a topic",
		Long: `Add a message to /topics/TOPIC and print its ID. If you omit MESSAGE, all of
standard input is sent as the message, byte for byte.

A failed request is retried until --total-timeout elapses. Retries never add the
message twice.`,
		Example: `  witanctl publish deploys 'web 1.4.2'
  witanctl publish --keep 10m orders < order.json`,
		Args:        topicAnd(1),
		Annotations: map[string]string{cli.TakesValue: ""},
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.Client(cmd.Context())
			if err != nil {
				return err
			}
			message, err := readMessage(cmd.Context(), app, args)
			if err != nil {
				return err
			}
			ctx, cancel := app.Bounded(cmd.Context())
			defer cancel()
			topic := newTopic(c, args[0])
			topic.Keep = keep.Duration
			id, err := topic.Publish(ctx, message)
			if err != nil {
				return err
			}
			return app.Result(map[string]string{"id": id}, "%s", id)
		},
	}
	cmd.Flags().Var(&keep, "keep", "time after which the message expires")
	return cmd
}

func readMessage(ctx context.Context, app *cli.App, args []string) (string, error) {
	if len(args) > 1 {
		return args[1], nil
	}
	input, err := cli.ParseInput(ctx, app, "-", func(in io.Reader) ([]byte, error) { return io.ReadAll(io.LimitReader(in, maxMessage+1)) })
	switch {
	case err != nil || len(input) == 0:
		return "", cmp.Or(err, cli.Usagef("a message is required, as an argument or on standard input"))
	case len(input) > maxMessage:
		return "", cli.Usagef("the message has more than %d MiB; publish where to find it instead", maxMessage>>20)
	}
	return string(input), nil
}
