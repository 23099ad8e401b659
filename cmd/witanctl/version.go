package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/buildinfo"
)

var builtVersion, builtCommit = buildinfo.Complete(version, commit)

// versionText has the two lines of `etcdctl --version`, which scripts parse.
func versionText() string {
	return fmt.Sprintf("witanctl version: %s\nAPI version: 2\n", builtVersion)
}

func versionCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of witanctl",
		Long:    "Print the version of witanctl. `witanctl status` shows the versions of the members.",
		Example: "  witanctl version\n  witanctl version -o json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if app.JSON() {
				return app.PrintJSON(map[string]string{"version": builtVersion, "commit": builtCommit, "api": "2"})
			}
			_, err := fmt.Fprint(app.Stdout, versionText())
			return err
		},
	}
}
