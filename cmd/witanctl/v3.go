package main

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/coordinate"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/auth"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/check"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/cluster"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/kv"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/lease"
	"github.com/witan-kv/witan/cmd/witanctl/internal/v3/snapshot"
)

const v3Heading = "The v3 API"

// addV3 adds the commands of etcdctl v3. It must come after those of v2.
func addV3(root *cobra.Command, app *cli.App) {
	group := &cobra.Command{
		Use:     "v3",
		GroupID: v3Heading,
		Short:   "Run a command on the keys and users of v3",
		Long: `Run a command on the keys and users of v3, as etcdctl v3 does. "witanctl v3 get",
"witanctl --api 3 get" and WITANCTL_API=3 are the same; ETCDCTL_API has no effect.

Commands that only v3 has, such as put and lease, need none of these. Tools such
as tree, dump and template take them too. A command that only v2 has refuses them.`,
		Example: `  witanctl put greeting hello
  witanctl v3 get --prefix greet
  WITANCTL_API=3 witanctl member list -w table`,
	}
	root.AddCommand(group)
	app.AddV3(root, group, slices.Concat(
		under(v3Heading, kv.Commands(app), lease.Commands(app), coordinate.V3Commands(app), auth.Commands(app)),
		under("Files and backups", snapshot.Commands(app)),
		under("Cluster", cluster.Commands(app), check.Commands(app)))...)
}
