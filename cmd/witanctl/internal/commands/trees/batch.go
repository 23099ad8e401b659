package trees

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

func batchCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "batch [FILE]",
		Short: "Apply several operations atomically",
		Long: `Apply the operations in FILE, or on standard input, as one atomic batch, and print
the index, action and key of each change. The input has the same JSON format as
the body of POST /v2/batch; see docs/keys.md. If the cluster spreads its keys
over several Raft groups, use only one top-level directory per batch.`,
		Example: `  witanctl batch release.json
  echo '{"ops": [{"op": "check", "key": "/app/owner", "prevValue": "alice"},
                 {"op": "set", "key": "/app/version", "value": "2"}]}' | witanctl batch`,
		Args: cobra.MaximumNArgs(1),
		RunE: withClient(app, func(ctx context.Context, c *client.Client, args []string) error {
			data, err := app.ReadInput(ctx, cli.Arg(args, 0, "-"))
			if err == nil {
				data, err = cli.DecodeText(data)
			}
			if err != nil {
				return err
			}
			return sendBatch(ctx, app, c, data)
		}),
	}
}

// sendBatch passes the JSON on as it is, so that the server sees a misspelled condition.
func sendBatch(ctx context.Context, app *cli.App, c *client.Client, data []byte) error {
	if err := treefile.CheckJSON(data); err != nil {
		return cli.Usagef("cannot read the batch: %w; see 'witanctl help batch'", err)
	}
	var result client.Events
	err := c.Call(ctx, http.MethodPost, "/v2/batch", json.RawMessage(data), &result)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Op != nil {
		return fmt.Errorf("%w; ops[%d] failed, and nothing was changed", err, *e.Op)
	}
	if err != nil {
		return err
	}
	if app.JSON() {
		return app.PrintJSON(result)
	}
	table := app.Table("INDEX", "ACTION", "KEY")
	for _, e := range result.Events {
		table.Row(e.Node.ModifiedIndex, e.Action, cli.Printable(e.Node.Key))
	}
	return table.Flush()
}
