package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/usage"
	"github.com/witan-kv/witan/openapi/client"
)

// scanTime is how long a member may take to read a very large store.
const scanTime = 5 * time.Minute

func duCommand(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "du [PREFIX]",
		Short: "Show which prefixes have the most keys, bytes and changes",
		Long: `For each child of PREFIX, show the number of keys, the size of their names and
values, and the number of changes in the history. The largest child comes first. A
second list shows the most frequently changed keys at any depth. Without PREFIX,
du also warns if old values take much of the space.

The report covers both APIs unless you choose one. In v2, PREFIX is a directory.
In v3, it selects all keys that start with it. Only keys that you may read are
counted, including hidden ones.`,
		Example: "  witanctl du\n  witanctl du --depth 2 --sort changes /app\n  witanctl v3 du --separator :",
		Args:    cobra.MaximumNArgs(1),
	}
	depth := cmd.Flags().Int("depth", 1, "show totals at this many `levels` below PREFIX")
	limit := cmd.Flags().Int("limit", 20, "list this `number` of children, plus up to three that change frequently")
	by := cmd.Flags().String("sort", "bytes", "the `column` to sort by: bytes, keys or changes")
	separator := cmd.Flags().String("separator", "/", "the `text` that separates levels in a key")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case usage.Measures[*by] == nil:
			return cli.Usagef("--sort must be bytes, keys or changes")
		case *depth < 1 || *depth > usage.MaxDepth:
			return cli.Usagef("--depth must be from 1 to %d", usage.MaxDepth)
		case *limit < 1 || *limit > usage.MaxLimit:
			return cli.Usagef("--limit must be from 1 to %d", usage.MaxLimit)
		}
		return du(cmd.Context(), app, url.Values{
			"prefix": args, "depth": {strconv.Itoa(*depth)}, "limit": {strconv.Itoa(*limit)}, "sort": {*by}, "separator": {*separator},
		})
	}
	return cmd
}

// du prints the reports of the APIs. It is no error if only one of the two lets the user in.
func du(ctx context.Context, app *cli.App, query url.Values) error {
	c, err := connect(ctx, app, scanTime)
	if err != nil {
		return err
	}
	apis := []string{"v2", "v3"}
	if app.APIChosen {
		apis = []string{"v" + app.API.String()}
	}
	reports, denied := map[string]*usage.Report{}, map[string]error{}
	for _, api := range apis {
		var report usage.Report
		err := get(ctx, app, c, "/"+api+"/usage", query, &report)
		switch e, ok := errors.AsType[*client.Error](err); {
		case err == nil:
			reports[api] = &report
		case ok && (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden):
			denied[api] = err
		default:
			return err
		}
	}
	if len(reports) == 0 {
		return denied[apis[0]]
	}
	for api, err := range denied {
		app.Warnf("The keys of %s are not counted: %v", api, err)
	}
	if app.JSON() {
		return app.PrintJSON(reports)
	}
	return printUsage(app, reports)
}

func printUsage(app *cli.App, reports map[string]*usage.Report) error {
	children, changed := app.Table("API", "KEYS", "BYTES", "CHANGES", "PREFIX"), app.Table("API", "CHANGES", "MOST CHANGED KEY")
	gap := ""
	for _, api := range slices.Sorted(maps.Keys(reports)) {
		r := reports[api]
		row := func(c usage.Counts, name string) { children.Row(api, c.Keys, size(app, c.Bytes), c.Changes, name) }
		for _, child := range r.Children {
			row(child.Counts, printable(child.Name))
		}
		if r.Rest != (usage.Counts{}) {
			row(r.Rest, "(rest)")
		}
		row(r.Total, "(total)")
		for _, key := range r.MostChanged {
			if app.Pretty() {
				gap = "\n"
				changed.Row(api, key.Changes, printable(key.Name))
			} else { // a pipe gets the same columns in all lines
				children.Row(api, "-", "-", key.Changes, printable(key.Name))
			}
		}
		if usage.HistoryDominates(r.HistoryBytes, r.Total.Bytes) {
			app.Warnf("In %s, the history takes another %s. %s", api, humanize.IBytes(uint64(r.HistoryBytes)), usage.HistoryAdvice[api])
		}
		if r.Partial {
			app.Warnf("In %s, only the keys that you may read are counted.", api)
		}
		if r.Approximate {
			app.Warnf("In %s there are too many children to count each: a part of a row may be in the rest.", api)
		}
	}
	if err := children.Flush(); err != nil {
		return err
	}
	fmt.Fprint(app.Stdout, gap)
	return changed.Flush()
}

func printable(n usage.Name) string { return cli.Printable(cmp.Or(string(n.Raw), n.Prefix)) }
