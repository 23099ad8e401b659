package coordinate

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/shell"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func weightCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "weight NAME ADDRESS WEIGHT",
		Short: "Change the weight of an instance, or drain it",
		Long: `Set an instance's share of the traffic, from 0 to 255. With 0 it is draining: it
stays registered, and gets no new requests. A running register keeps the new
weight. The ID of the instance may stand for ADDRESS.`,
		Example: `  witanctl weight web 10.0.0.5:8080 0    # drain it
  witanctl weight web 10.0.0.5:8080 3`,
		Args: nameAnd(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, address := args[0], args[1]
			weight, err := strconv.Atoi(args[2])
			if err != nil || weight < 0 || weight > service.MaxWeight {
				return cli.Usagef("the weight %q is not a whole number from 0 to %d", args[2], service.MaxWeight)
			}
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				err := newRegistry(c, name).SetWeight(ctx, address, weight)
				if errors.Is(err, recipe.ErrNotListed) {
					return fmt.Errorf("%w; see witanctl discover --long %s", err, shell.Quote(name))
				}
				if err != nil {
					return err
				}
				return app.Result(map[string]any{"address": address, "weight": weight}, "%s has weight %d", cli.Printable(address), weight)
			})
		},
	}
}
