package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/bench"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/coordinate"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/inspect"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/mirror"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/render"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/status"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/trees"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/users"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v2/keys"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v2/members"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v2/pubsub"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/kv"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/lease"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/loadtest"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/maintenance"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/rbac"
	"github.com/witan-kv/witan/cmd/witanctl/internal/manual"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
)

// newRoot returns the tree of all commands.
func newRoot(app *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "witanctl",
		Short: "The command-line client for witan",
		Long: `The command-line client for witan, and a replacement for etcdctl.

The v2 and v3 APIs store separate sets of keys. A command that exists in both,
such as get, uses the default API. To use v3, put "v3" before the command; see
"witanctl v3 --help".

` + describeDefault(app) + `

You can also set global flags through environment variables. For example,
--ca-file can be given as WITANCTL_CA_FILE or ETCDCTL_CA_FILE.`,
		Example: `  export WITANCTL_ENDPOINTS=http://10.0.0.1:2379,http://10.0.0.2:2379
  witanctl set /app/db/host db1
  witanctl watch --recursive --forever /app
  witanctl help set`,
		Version:           version,
		DisableAutoGenTag: true,
	}
	root.SetOut(app.Stdout)
	root.SetVersionTemplate(versionText(apiVersion(app.EtcdctlAPI() == 3)))
	app.BindFlags(root.PersistentFlags())

	addGroup(root, "Keys", keys.Commands(app))
	root.AddGroup(&cobra.Group{ID: v3Heading, Title: v3Heading + ":"})
	addGroup(root, "Trees and history", trees.Commands(app))
	addGroup(root, "Files and backups", trees.FileCommands(app))

	addGroup(root, "Coordination", coordinate.Commands(app), pubsub.Commands(app))
	addGroup(root, "Configuration", render.Commands(app))
	addGroup(root, "Cluster", members.Commands(app), status.Commands(app), inspect.Commands(app), bench.Commands(app))
	addGroup(root, "Between clusters", mirror.Commands(app))
	addGroup(root, "Users and roles", users.Commands(app))
	addGroup(root, "Other", []*cobra.Command{cli.BothAPIs(versionCommand(app)), cli.BothAPIs(completionCommand(app))}, manual.Commands())
	addV3(root, app)
	otherapi.Attach(app, root)
	cli.WidenDurations(root)
	cli.RejectRepeats(root)
	root.SetHelpCommandGroupID("Other")
	return root
}

// describeDefault returns the line of the help that tells the two builds apart.
func describeDefault(app *cli.App) string {
	switch {
	case app.DefaultV3:
		return "The default API of this program is v3. Set ETCDCTL_API=2 to use v2."
	case app.IsEtcdctl():
		return "The default API of this program is v2. Set ETCDCTL_API=3 to use v3.\nlock and elect use v3 unless you set ETCDCTL_API=2."
	}
	return "The default API of this program is v2."
}

const v3Heading = "The v3 API"

// addV3 adds the commands of etcdctl v3. It must come after those of v2.
func addV3(root *cobra.Command, app *cli.App) {
	group := &cobra.Command{
		Use:     "v3",
		GroupID: v3Heading,
		Short:   "Run a command against the v3 API",
		Long: `Run a command against the v3 API, as etcdctl v3 does. There are three equivalent
ways to select v3: "witanctl v3 get", "witanctl --api 3 get", and setting
WITANCTL_API=3. They also work for tools such as tree, dump and template.

Commands that exist only in v3, such as put and lease, select it automatically.
Commands that exist only in v2 fail if you select v3 in one of those ways.

ETCDCTL_API applies only if you run the program under the name etcdctl, for
example through a symbolic link, and only if the command line is valid in both
APIs.

` + describeDefault(app),
		Example: `  witanctl put greeting hello
  witanctl v3 get --prefix greet
  WITANCTL_API=3 witanctl member list -w table`,
	}
	root.AddCommand(group)
	app.AddV3(root, group, slices.Concat(
		under(v3Heading, kv.Commands(app), lease.Commands(app), coordinate.V3Commands(app), rbac.Commands(app)),
		under("Other", []*cobra.Command{optionsCommand(app)}),
		under("Files and backups", maintenance.SnapshotCommands(app)),
		under("Cluster", maintenance.Commands(app), loadtest.Commands(app)))...)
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
