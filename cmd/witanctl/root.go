package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/bench"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/coordinate"
	"github.com/witan-kv/witan/cmd/witanctl/internal/keys"
	"github.com/witan-kv/witan/cmd/witanctl/internal/manual"
	"github.com/witan-kv/witan/cmd/witanctl/internal/members"
	"github.com/witan-kv/witan/cmd/witanctl/internal/mirror"
	"github.com/witan-kv/witan/cmd/witanctl/internal/pubsub"
	"github.com/witan-kv/witan/cmd/witanctl/internal/render"
	"github.com/witan-kv/witan/cmd/witanctl/internal/status"
	"github.com/witan-kv/witan/cmd/witanctl/internal/trees"
	"github.com/witan-kv/witan/cmd/witanctl/internal/users"
)

// newRoot returns the tree of all commands.
func newRoot(app *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "witanctl",
		Short: "The command line client of witan",
		Long: `The command line client of witan, and a replacement for etcdctl.

The APIs v2 and v3 have separate keys and users. A command that both have, such
as get, is v2's unless it follows the word v3: see "witanctl v3 --help".

Each global flag has two environment variables: --ca-file can also be given as
WITANCTL_CA_FILE or ETCDCTL_CA_FILE.`,
		Example: `  export WITANCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379
  witanctl set /app/db/host db1
  witanctl watch --recursive --forever /app
  witanctl help set`,
		Version:           builtVersion,
		DisableAutoGenTag: true,
	}
	root.SetOut(app.Stdout)
	root.SetVersionTemplate(versionText("2"))
	app.BindFlags(root.PersistentFlags())

	addGroup(root, "Keys", keys.Commands(app))
	root.AddGroup(&cobra.Group{ID: v3Heading, Title: v3Heading + ":"})
	addGroup(root, "Trees and history", trees.Commands(app))
	addGroup(root, "Files and backups", trees.FileCommands(app))

	addGroup(root, "Coordination", coordinate.Commands(app), pubsub.Commands(app))
	addGroup(root, "Configuration", render.Commands(app))
	addGroup(root, "Cluster", members.Commands(app), status.Commands(app), bench.Commands(app))
	addGroup(root, "Between clusters", mirror.Commands(app))
	addGroup(root, "Users and roles", users.Commands(app))
	addGroup(root, "Other", []*cobra.Command{cli.BothAPIs(versionCommand(app)), cli.BothAPIs(completionCommand(app))}, manual.Commands())
	addV3(root, app)
	root.SetHelpCommandGroupID("Other")
	return root
}

// addGroup adds commands under one heading of the help and of docs/cli.md.
func addGroup(root *cobra.Command, title string, commands ...[]*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	root.AddCommand(under(title, commands...)...)
}

// under joins lists of commands, and gives them a heading.
func under(title string, lists ...[]*cobra.Command) []*cobra.Command {
	commands := slices.Concat(lists...)
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	return commands
}
