package main

import (
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

const v3Heading = "The v3 API"

// addV3 adds the commands of etcdctl v3. It must come after those of v2.
func addV3(root *cobra.Command, app *cli.App) {
	group := &cobra.Command{Use: "v3", GroupID: v3Heading, Short: "Run a command on the keys and users of v3"}
	root.AddCommand(group)
	app.AddV3(root, group)
}
