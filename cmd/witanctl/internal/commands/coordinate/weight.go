package coordinate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func weightCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "weight NAME ADDRESS WEIGHT",
		Short: "Change the weight of an instance, or drain it",
		Long: `Set an instance's share of the traffic, from 0 to 255. Weight 0 drains the
instance: it stays registered, but receives no new requests. A running
"witanctl register" preserves the new weight. You can give the instance's ID
instead of ADDRESS.

Weight 0 lasts until you change it or the instance deregisters cleanly. An instance
that is down gets the weight when it returns. One on a drained host gets it when
you run "witanctl undrain", even if it has restarted since.

This command does not change instances registered through the v3 API, because
their values belong to the programs that registered them.`,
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
				registry := newRegistry(c, name)
				err := registry.SetWeight(ctx, address, weight)
				if err != nil && !errors.Is(err, recipe.ErrNotListed) {
					return err
				}
				switch key := v3KeyOf(ctx, registry, address); {
				case err != nil && key != "":
					return fmt.Errorf("the instance is the v3 key %s, and weight changes only keys of v2; put a value with the new weight, on the same lease", cli.Printable(key))
				case err != nil:
					return fmt.Errorf("%w; see witanctl discover --long %s", err, shell.Quote(name))
				case key != "":
					app.Warnf("Warning: only the instance in v2 was changed. The v3 key %s keeps its weight.", cli.Printable(key))
				}
				noteDelay(ctx, app, registry, address, weight)
				return app.Result(map[string]any{"address": address, "weight": weight}, "%s has weight %d", cli.Printable(address), weight)
			})
		},
	}
}

// noteDelay says why an instance's new weight has no effect yet, if that is so.
func noteDelay(ctx context.Context, app *cli.App, r recipe.Registry, instance string, weight int) {
	name, ok := servicelist.NameOf(client.CleanKey(r.Dir))
	if !ok || weight == 0 {
		return
	}
	l, _ := servicelist.GetWithDown(ctx, r.Client, name) // it only explains the result
	matches := func(in service.Instance) bool {
		return in.API != service.V3 && (in.Address == instance || in.ID == instance)
	}
	for _, s := range l.Services {
		if slices.ContainsFunc(s.Instances, func(in service.Instance) bool { return matches(in) && in.Weight == 0 }) {
			app.Warnf("The instance's host is drained, so the weight applies after witanctl undrain.")
		}
		if slices.ContainsFunc(s.Down, func(in service.Down) bool { return matches(in.Instance) }) {
			app.Warnf("The instance is down, so the weight applies when it returns.")
		}
	}
}

// v3KeyOf returns the key of an instance of v3 that has an address or ID, or "" if none is found.
func v3KeyOf(ctx context.Context, r recipe.Registry, instance string) string {
	instances, _ := r.Instances(ctx) // it only explains the result
	for _, in := range instances {
		if in.API == service.V3 && (in.Address == instance || in.ID == instance) {
			return r.Dir + "/" + in.ID
		}
	}
	return ""
}
