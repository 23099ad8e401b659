package keys

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

func rmCommand(app *cli.App) *cobra.Command {
	var opts client.DeleteOptions
	cmd := &cobra.Command{
		Use:     "rm KEY",
		Short:   "Remove a key or a directory",
		Example: "  witanctl rm /app/owner --with-value alice\n  witanctl rm --recursive /app",
		PreRunE: requireKey,
		RunE:    remove(app, &opts),
	}
	cmd.Flags().BoolVar(&opts.Dir, "dir", false, "allow removing an empty directory")
	cmd.Flags().BoolVarP(&opts.Recursive, "recursive", "r", false, "allow removing a directory and everything below it")
	cmd.Flags().StringVar(&opts.PrevValue, "with-value", "", "remove only if the key has this `value`")
	cmd.Flags().Uint64Var(&opts.PrevIndex, "with-index", 0, "remove only if the key was last modified at this `index`")
	return cmd
}

func rmdirCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "rmdir DIR",
		Short:   "Remove an empty directory or a key",
		Example: "  witanctl rmdir /app/features",
		PreRunE: requireKey,
		RunE:    remove(app, &client.DeleteOptions{Dir: true}),
	}
}

func remove(app *cli.App, opts *client.DeleteOptions) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := checkConditions(app, cmd); err != nil {
			return err
		}
		return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			r, err := c.Delete(ctx, keyToWrite(app, args[0]), opts)
			if err != nil {
				return err
			}
			return printResponse(app, r)
		})
	}
}
