package trees

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/snapfile"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/store/backup"
)

func restoreCommand(app *cli.App) *cobra.Command {
	r := review{app: app, renumber: true, unedited: true}
	var identityFiles []string
	cmd := &cobra.Command{
		Use:   "restore FILE [DIR]",
		Short: "Write keys from a backup into the running cluster",
		Long: `Write the keys from a backup into the running cluster, as "witanctl load" does.
With DIR, restore only the keys at and below DIR. Restored keys receive new
indexes, and watchers are notified. In v3, a lease that no longer exists is
granted again with its original ID and full TTL. Locks and elections are neither
restored nor deleted.

This command restores only the keys of the chosen API, without users or roles. To
restore a whole backup as a new cluster, including its indexes, see
"witan restore --help".

FILE can also be a snapshot in etcd's format, if the witan binary is in the same
directory as witanctl or on PATH.

Queue jobs and topic messages keep their order, but may receive new IDs in a
different cluster; see "Copies of queues and topics" in docs/queues.md.`,
		Example: "  witanctl restore --dry-run nightly.wbk\n  witanctl restore --prune nightly.wbk /app\n  witanctl v3 restore nightly.wbk /app",
		Args:    cobra.RangeArgs(1, 2),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			if cli.Arg(args, 1, "/") == "" { // an unset shell variable must not mean "everything"
				return cli.Usagef("DIR is empty; %s for all keys", map[bool]string{false: "give /", true: "leave it out"}[app.V3()])
			}
			root := rootArg(s, args, 1)
			var info treefile.BackupInfo
			wanted, err := readFile(ctx, app, "restore", args[0], func(in io.Reader) (tree *treefile.Tree, err error) {
				if in, _, err = agefile.Decrypt(in, identityFiles); err != nil {
					return nil, err
				}
				err = snapfile.AsBackup(ctx, app, in, func(in io.Reader) (err error) {
					tree, info, err = treefile.ParseBackup(in, s.Layout(), root)
					return err
				})
				return tree, err
			})
			if err != nil {
				return err
			}
			if info.NoQuorum {
				app.Warnf("Warning: %s.", backup.NoQuorumWarning)
			}
			warnOfTheRest(app, &info)
			if wanted.Len() == 0 && root == "" {
				return fmt.Errorf("%s has no v3 keys", args[0])
			}
			if wanted.Len() == 0 {
				return fmt.Errorf("%s has nothing at %s", args[0], root)
			}
			return r.run(ctx, s, wanted)
		}),
	}
	r.bind(cmd)
	cmd.Flags().BoolVar(&r.prune, "prune", false, "also remove keys below DIR that are not in the backup")
	cmd.Flags().StringArrayVar(&identityFiles, "identity", nil, "decrypt with the private key in this `file`; may be repeated")
	return cmd
}

// warnOfTheRest says what else a backup has.
func warnOfTheRest(app *cli.App, info *treefile.BackupInfo) {
	if app.V3() && info.Nodes > 0 {
		app.Warnf("the backup also has %s of v2, which 'witanctl --api 2 restore' restores.", cli.Count(info.Nodes, "node"))
	} else if !app.V3() && info.HasFlat {
		app.Warnf("the backup also has %s, which 'witanctl v3 restore' restores.", describeV3(info))
	}
	if info.FlatAuth != "" || info.Auth != "" && app.V3() {
		app.Warnf("the backup also has users and roles, which only 'witan restore' restores.")
	}
}
