package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/buildinfo"
)

// The linker can set both; see the Makefile.
var (
	version = buildinfo.Version
	commit  = buildinfo.NoCommit
)

// versionText has the two lines of `etcdctl --version`, which scripts parse.
func versionText(api string) string {
	return fmt.Sprintf("witanctl version: %s\nAPI version: %s\n", version, api)
}

func apiVersion(v3 bool) string {
	if v3 {
		return buildinfo.Series(buildinfo.V3)
	}
	return "2"
}

func versionCommand(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the version of witanctl",
		Long:    "Print the version of witanctl. `witanctl status` shows the versions of the members.",
		Example: "  witanctl version\n  witanctl version -o json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			api := apiVersion(app.V3())
			if app.JSON() {
				return app.PrintJSON(map[string]string{"version": version, "commit": buildinfo.Commit(commit), "api": api})
			}
			_, err := fmt.Fprint(app.Stdout, versionText(api))
			return err
		},
	}
	cmd.Flags().StringP("write-out", "w", "", "has no effect, as in etcdctl")
	return cmd
}
