package main

import (
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

func optionsCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "options",
		Short:   "List the global flags of the v3 commands",
		Example: "  witanctl options",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return app.Printf("%s", cli.FlagUsages(cmd.Root().PersistentFlags()))
		},
	}
}
