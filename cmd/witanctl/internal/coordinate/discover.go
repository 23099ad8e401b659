package coordinate

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func newRegistry(c *client.Client, name string) recipe.Registry {
	return recipe.Registry{Client: c, Dir: directory("/services", name)}
}

func discoverCommand(app *cli.App) *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use:   "discover NAME",
		Short: "Print the addresses of a service",
		Example: `  witanctl discover web
  witanctl discover web --watch -o json`,
		Args: nameAnd(0, 0),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			show := func(addresses []string) error { return printAddresses(app, addresses, watch) }
			if watch {
				return printEach(ctx, app, show, func(c *client.Client) iter.Seq2[[]string, error] { return newRegistry(c, args[0]).Watch(ctx) })
			}
			return app.Do(ctx, func(ctx context.Context, c *client.Client) error {
				addresses, err := newRegistry(c, args[0]).Addresses(ctx)
				if err != nil {
					return err
				}
				return show(addresses)
			})
		},
	}
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "keep the list up to date; in a pipe, print it as one line after each change")
	return cmd
}

func printAddresses(app *cli.App, addresses []string, live bool) error {
	lines := make([]string, len(addresses))
	for i, address := range addresses {
		lines[i] = cli.Printable(address)
	}
	if app.JSON() || live && !app.Pretty() {
		return app.Result(addresses, "%s", strings.Join(lines, " "))
	}
	if live {
		app.ClearScreen()
	}
	if app.Pretty() {
		lines = append(lines, app.Paint(cli.Faint, cli.Count(len(addresses), "instance")))
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(app.Stdout, line); err != nil {
			return err
		}
	}
	return nil
}
