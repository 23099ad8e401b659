package trees

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

const (
	defaultChanges = 50
	keysPerRow     = 8 // on a terminal
)

func changesCommand(app *cli.App) *cobra.Command {
	o := client.ChangesOptions{Quorum: true}
	var since string
	var cmd *cobra.Command
	cmd = &cobra.Command{
		Use:   "changes [DIR]",
		Short: "List who changed which keys of a directory, and when",
		Long: `List the changes at and below DIR, newest first, even if DIR has been deleted.
Each line is one write or one whole batch, and shows which keys were added (+),
modified (~) or deleted (-). You can pass its index to undo or rollback. A note
tells you how far back the list is complete.

The list omits expiring keys, and writes that did not change the value. Of keys
that changed more than 50 times in a day, it shows only the newest five changes,
unless you add --all. In v3, it lists the revisions since the last compaction,
which do not record a user.

--since lists all changes after a time or an index, unless you also give --limit.
` + whenHelp,
		Example:           "  witanctl changes /app\n  witanctl changes --since 2h /app\n  witanctl changes --values --limit 1 /app",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: app.CompleteKeys(1),
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, args []string) error {
			if o.Limit < 0 {
				return cli.Usagef("--limit must not be negative")
			}
			root := rootArg(s, args, 0)
			var page *client.ChangePage
			var err error
			if cmd.Flags().Changed("since") {
				if !cmd.Flags().Changed("limit") {
					o.Limit = 0
				}
				page, err = changesSince(ctx, app, s, root, since, o)
			} else {
				page, err = s.Changes(ctx, root, o)
			}
			if err != nil {
				return err
			}
			otherapi.Found(ctx, len(page.Changes) > 0)
			return cli.Interruptible(ctx, func() error { return printChangeList(app, root, page, o.Values) })
		}),
	}
	cmd.Flags().StringVar(&since, "since", "", "show only the changes after this `time` or index")
	cmd.Flags().IntVar(&o.Limit, "limit", defaultChanges, "show at most this `number` of changes; 0 shows all")
	cmd.Flags().BoolVar(&o.Values, "values", false, "show the old and the new values")
	cmd.Flags().BoolVar(&o.All, "all", false, "also show every change of keys that are rewritten constantly")
	return cmd
}

// changesSince is Client.Changes for the changes after a point. The server lists only from the newest change on, so this
// asks for ever more of them until it has passed the point.
func changesSince(ctx context.Context, app *cli.App, s kvclient.Client, root, when string, o client.ChangesOptions) (*client.ChangePage, error) {
	const growth = 8
	at, err := parsePoint(app, when)
	if err != nil {
		return nil, err
	}
	if when == "now" {
		at.Number = math.MaxUint64
	}
	// Before the history, the list is all that is known, and its note says where that begins.
	if err := at.Resolve(ctx, app, s, root); err != nil && !kvclient.IsCompacted(err) {
		return nil, err
	}
	limit := cmp.Or(o.Limit, math.MaxInt)
	for o.Limit = min(defaultChanges, limit); ; o.Limit = min(o.Limit*growth, limit) {
		page, err := s.Changes(ctx, root, o)
		if err != nil {
			return nil, err
		}
		if end := slices.IndexFunc(page.Changes, func(c *client.Change) bool { return c.Index <= at.Number }); end >= 0 {
			page.Changes, page.Next = page.Changes[:end], 0
		}
		if page.Next == 0 || o.Limit == limit {
			return page, nil
		}
	}
}

func printChangeList(app *cli.App, root string, page *client.ChangePage, values bool) error {
	table := app.Table(strings.ToUpper(app.IndexName()), "TIME", "USER", "CHANGE")
	for _, c := range page.Changes {
		if !app.JSON() {
			table.Row(c.Index, briefTime(app, c.Time), cli.Printable(cmp.Or(c.User, "-")), summarize(app, root, c, values))
		} else if err := app.PrintJSON(c); err != nil {
			return err
		}
	}
	if len(page.Changes) == 0 {
		app.Warnf("No change is known at or below %s.", cli.Printable(cmp.Or(root, "any key")))
	} else if err := table.Flush(); err != nil {
		return err
	}
	if len(page.Busy) > 0 {
		app.Warnf("Keys that change all the time have more rows, which --all shows: %s", listKeys(page.Busy))
	}
	if page.Next != 0 {
		app.Warnf("There may be older changes; --limit 0 shows all.")
	}
	if page.Since > 0 {
		app.Warnf("The list is complete since %s.", formatPoint(app, page.Since, page.SinceTime))
	} else if app.Pretty() && page.Next == 0 {
		app.Warnf("The list is complete since the cluster began.")
	}
	return nil
}

// briefTime is enough for a person to recognize a row, which its index names.
func briefTime(app *cli.App, t *time.Time) string {
	if t == nil || !app.Pretty() {
		return formatTime(app, t)
	}
	return strings.TrimPrefix(t.Local().Format(time.DateTime), time.Now().Format(time.DateOnly+" "))
}

// summarize returns the keys of a row, relative to root. A directory that came or went with its keys goes without saying.
func summarize(app *cli.App, root string, c *client.Change, values bool) string {
	var parts []string
	for _, k := range c.Keys {
		name := cmp.Or(strings.TrimPrefix(k.Key, treefile.Below(root)), k.Key)
		if cmp.Or(k.New, k.Old).Dir {
			next, _ := slices.BinarySearchFunc(c.Keys, k.Key+"/", func(k client.ChangedKey, key string) int { return strings.Compare(k.Key, key) })
			if name += "/"; (k.Old == nil || k.New == nil) && next < len(c.Keys) && treefile.Within(c.Keys[next].Key, k.Key) {
				continue
			}
		}
		part := map[string]string{"add": "+ ", "change": "~ ", "remove": "- "}[k.Action] + cli.Printable(name)
		if values {
			part += describeValues(app, k)
		}
		if k.New != nil && k.New.Expires {
			part += " (ttl)"
		}
		parts = append(parts, part)
	}
	if len(parts) > keysPerRow && app.Pretty() && !values {
		parts = append(parts[:keysPerRow], fmt.Sprintf("and %d more", len(parts)-keysPerRow))
	}
	if c.Incomplete {
		parts = append(parts, "(perhaps others)")
	}
	return strings.Join(parts, "  ")
}

func describeValues(app *cli.App, k client.ChangedKey) (text string) {
	sign := " = "
	for _, s := range [...]*client.KeyState{k.Old, k.New} {
		if s != nil && s.Unknown {
			text, sign = text+sign+"(unknown)", " -> "
		} else if s != nil && !s.Dir {
			text, sign = text+sign+preview(app, s.Value), " -> "
		}
	}
	return text
}
