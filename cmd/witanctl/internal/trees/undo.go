package trees

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/plan"
	"github.com/witan-kv/witan/openapi/client"
)

func undoCommand(app *cli.App) *cobra.Command {
	r := &review{app: app, ifUnchanged: true}
	cmd := &cobra.Command{
		Use:   "undo DIR INDEX",
		Short: "Revert one row of changes, and keep the later ones",
		Long: `Revert what one row of "witanctl changes DIR" did at and below DIR. Later changes
stay. If one of the row's keys has another value by now, the command names it and
changes nothing. Repeating the command does no harm. The changes are shown and made
as by rollback, and get a row of their own.`,
		Example:           "  witanctl undo /app 812\n  witanctl undo --dry-run /app 812",
		Args:              undoArgs,
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			if args[0] == "" { // an unset shell variable must not mean "everything"
				return cli.Usagef("key required")
			}
			root := s.Layout().Key(args[0])
			change, err := findChange(ctx, app, s, root, args[1])
			if err != nil {
				return err
			}
			return undo(ctx, r, s, root, change)
		}),
	}
	r.bind(cmd)
	return cmd
}

// undoArgs answers the bare word with the exit code and the advice that it had before it was a command.
func undoArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return cli.Failf(cli.ExitUnknownCommand, "undo needs a directory and an index from 'witanctl changes DIR'; to go back by time, see 'witanctl rollback --help'")
	}
	return cobra.ExactArgs(2)(cmd, args)
}

// findChange returns the row that the user has named, with its values.
func findChange(ctx context.Context, app *cli.App, s kvclient.Client, root, text string) (*client.Change, error) {
	see := fmt.Sprintf("see: %s changes %s", app.Program(), cli.ShellQuote(root))
	index, err := strconv.ParseUint(text, 10, 63)
	if err != nil || index == 0 {
		return nil, cli.Usagef("%q is not the %s of a change; give the directory, and then a number from '%s changes DIR'", text, app.IndexName(), app.Program())
	}
	page, err := s.Changes(ctx, root, client.ChangesOptions{Index: index, Values: true, Quorum: true})
	if err != nil {
		return nil, err
	}
	otherapi.Found(ctx, len(page.Changes) > 0)
	for _, c := range page.Changes {
		if c.Index != index {
			continue
		}
		if c.FirstIndex < c.Index { // the batch may have had these keys too
			app.WarnUnknown(page.Busy, "left alone")
		}
		return c, nil
	}
	switch {
	case len(page.Changes) > 0:
		c := page.Changes[0]
		return nil, cli.Usagef("index %d is inside the batch from %d to %d; to undo that batch, give %[3]d", index, c.FirstIndex, c.Index)
	case index <= page.Since:
		return nil, withArchiveHint(app, cli.Failf(cli.ExitServer, "no change is known at %s %d; the list is complete only since %s",
			app.IndexName(), index, formatPoint(app, page.Since, page.SinceTime)))
	}
	return nil, cli.Usagef("%s has no change with %s %d; %s", cli.Printable(root), app.IndexName(), index, see)
}

func undo(ctx context.Context, r *review, s kvclient.Client, root string, change *client.Change) error {
	app := r.app
	var misnamed []string
	change.Keys = slices.DeleteFunc(change.Keys, func(k client.ChangedKey) bool {
		if app.V3() || !strings.Contains(k.Key, "\ufffd") {
			return false
		}
		misnamed = append(misnamed, k.Key)
		return true
	})
	reversal, err := plan.Revert(ctx, s, root, change)
	if err != nil {
		return err
	}
	if len(reversal.Conflicts) > 0 {
		return cli.WithHint(fmt.Errorf("nothing was changed, because of later changes of %s", listKeys(reversal.Conflicts)),
			fmt.Sprintf("undo those changes first; see: %s changes %s", app.Program(), cli.ShellQuote(reversal.Conflicts[0])))
	}
	if len(reversal.Expiring) > 0 {
		app.Warnf("Keys that would expire again are left alone: %s", listKeys(reversal.Expiring))
	}
	lost := reversal.Unknown
	if change.Incomplete {
		lost = []string{root}
	}
	return cmp.Or(r.carryOut(ctx, s, reversal.Plan), failIfLost(app, "undo", lost), failIfMisnamed(misnamed))
}
