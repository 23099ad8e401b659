package trees

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

const stillHeld = `These still hold the bytes: earlier backups and dumps, the archive, and clients' caches.
So do the members' files, until the raft log is cut and the store is compacted.
The target of a mirror has a past of its own: run the command there too.`

func forgetCommand(app *cli.App) *cobra.Command {
	var opts client.ForgetOptions
	var yes bool
	cmd := &cobra.Command{
		Use:   "forget KEY",
		Short: "Erase a key's history, for example after a password has leaked",
		Long: `Permanently erase the old values of a v2 key on all members, even if the key has
been deleted. The current value is kept, so overwrite or delete a secret first.
This requires the root role. For v3 keys, use "witanctl compaction" instead.

Other keys keep their version history. However, the event history is discarded,
so clients whose watches are lagging must read their keys again.

The old values remain in earlier backups and dumps, in the backup archive and in
clients' caches. They also remain in the members' files until the Raft log and the
store are compacted. If you mirror the keys, run forget on the target cluster too.`,
		Example:           "  witanctl forget /app/db/password\n  witanctl forget --recursive /app/secrets",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case app.V3():
				return cli.Usagef("forget is for v2's keys; in v3, 'witanctl compaction REVISION' ends the earlier values of all keys")
			case args[0] == "": // an unset shell variable must not mean "everything"
				return cli.Usagef("key required")
			}
			c, err := app.BulkClient(cmd.Context())
			if err != nil {
				return err
			}
			return forget(cmd.Context(), app, c, client.CleanKey(args[0]), opts, yes)
		},
	}
	cmd.Flags().BoolVarP(&opts.Recursive, "recursive", "r", false, "also erase the history of all keys below KEY")
	cmd.Flags().BoolVar(&opts.Force, "force", false, "proceed even if the member has no record of the key")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func forget(ctx context.Context, app *cli.App, c *client.Client, key string, opts client.ForgetOptions, yes bool) error {
	what := cli.Printable(key)
	if opts.Recursive {
		what += " and all keys below it"
	}
	if !yes && !app.Confirm(ctx, "Forget the earlier values of "+what+", for good?") {
		return cli.Plainf("Nothing was changed.")
	}
	known, err := c.Forget(ctx, key, &opts)
	switch {
	case errors.Is(err, client.ErrNotFile):
		return cli.Usagef("%s is or was a directory; add --recursive", what)
	case errors.Is(err, client.ErrKeyNotFound):
		otherapi.Found(ctx, false)
		return cli.WithHint(cli.Failf(cli.ExitServer, "nothing was changed, because this member knows no past of the v2 key %s", cli.Printable(key)),
			"check its spelling; a directory takes --recursive and no *, and v3's keys need 'witanctl compaction'. "+
				"If the name is right, an earlier forget may have dropped its last trace, or another member may know more: "+
				"--force then forgets, and drops the event history as always")
	case err != nil:
		return err
	case !known:
		app.Warnf("This member knew no past of %s. If you expected one, check the spelling.", cli.Printable(key))
	}
	return app.Result(map[string]any{"key": key, "recursive": opts.Recursive},
		"Forgot the earlier values of %s. A present value stays: if it is the secret, replace it and forget again.\n"+
			"The event history was dropped. A member that is cut off forgets when it catches up.\n%s", what, stillHeld)
}
