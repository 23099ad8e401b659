package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/bench"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/coordinate"
	"github.com/witan-kv/witan/cmd/witanctl/internal/inspect"
	"github.com/witan-kv/witan/cmd/witanctl/internal/manual"
	"github.com/witan-kv/witan/cmd/witanctl/internal/mirror"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/render"
	"github.com/witan-kv/witan/cmd/witanctl/internal/status"
	"github.com/witan-kv/witan/cmd/witanctl/internal/trees"
	"github.com/witan-kv/witan/cmd/witanctl/internal/users"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v2/keys"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v2/members"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v2/pubsub"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/kv"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/lease"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/loadtest"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/maintenance"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/rbac"
)

// newRoot returns the tree of all commands.
func newRoot(app *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "witanctl",
		Short: "The command line client of witan",
		Long: `The command line client of witan, and a replacement for etcdctl.

The APIs v2 and v3 have separate keys. A command that both have, such
as get, is v2's unless it follows the word v3: see "witanctl v3 --help".

Each global flag has two environment variables: --ca-file can also be given as
WITANCTL_CA_FILE or ETCDCTL_CA_FILE.`,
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
	root.SetHelpCommandGroupID("Other")
	return root
}

const v3Heading = "The v3 API"

// addV3 adds the commands of etcdctl v3. It must come after those of v2.
func addV3(root *cobra.Command, app *cli.App) {
	group := &cobra.Command{
		Use:     "v3",
		GroupID: v3Heading,
		Short:   "Run a command on the keys and users of v3",
		Long: `Run a command on the keys and users of v3, as etcdctl v3 does. "witanctl v3 get",
"witanctl --api 3 get" and WITANCTL_API=3 are the same. ETCDCTL_API chooses only
if the program is called etcdctl, as through a link, and only for a command line
that both APIs have.

Commands that only v3 has, such as put and lease, need none of these. Tools such
as tree, dump and template take them too. A command that only v2 has refuses them.`,
		Example: `  witanctl put greeting hello
  witanctl v3 get --prefix greet
  WITANCTL_API=3 witanctl member list -w table`,
	}
	root.AddCommand(group)
	app.AddV3(root, group, slices.Concat(
		under(v3Heading, kv.Commands(app), lease.Commands(app), coordinate.V3Commands(app), rbac.Commands(app)),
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
