package coordinate

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func newRegistry(c *client.Client, name string) recipe.Registry {
	return recipe.Registry{Client: c, Dir: cli.Directory(service.Dir, name)}
}

// discovery is one run of discover.
type discovery struct {
	app         *cli.App
	tags        []string
	watch, long bool
	printed     []string // the last addresses; nil before the first
	warned      string   // the last warning, which is not repeated
}

func discoverCommand(app *cli.App) *cobra.Command {
	d := &discovery{app: app}
	cmd := &cobra.Command{
		Use:   "discover NAME",
		Short: "Print the addresses of a service",
		Long: `Print the addresses of a service's instances, except those that are draining
(weight 0). With --long, print all instances with their weights, tags and
metadata.

In a unified cluster (see "witanctl unify"), the list includes instances from both
APIs. To see which API each one uses, pass --long on a terminal or with -o json.`,
		Example: `  witanctl discover web
  witanctl discover web --tag canary --long
  witanctl discover web --watch -o json`,
		Args: nameAnd(0, 0),
		RunE: func(cmd *cobra.Command, args []string) error { return d.run(cmd.Context(), args[0]) },
	}
	cmd.Flags().BoolVarP(&d.watch, "watch", "w", false, "keep the list up to date; if the output is piped, print the list on one line after each change")
	cmd.Flags().BoolVarP(&d.long, "long", "l", false, "print address, weight, tags and metadata")
	cmd.Flags().StringSliceVar(&d.tags, "tag", nil, "list only instances that have all these tags; may be repeated")
	return cmd
}

func (d *discovery) run(ctx context.Context, name string) error {
	for _, tag := range d.tags {
		if err := service.CheckTag(tag); err != nil {
			return cli.Usagef("%v", err)
		}
	}
	ctx = servicelist.WithObserver(ctx, d.warn)
	show := d.printAddresses
	if d.long {
		show = d.printInstances
	}
	if d.watch {
		return printEach(ctx, d.app, show, func(c *client.Client) iter.Seq2[[]recipe.Instance, error] {
			return newRegistry(c, name).WatchInstances(ctx, d.tags...)
		})
	}
	return d.app.Do(ctx, func(ctx context.Context, c *client.Client) error {
		instances, err := newRegistry(c, name).Instances(ctx, d.tags...)
		if err != nil {
			return err
		}
		return show(instances)
	})
}

func (d *discovery) warn(l servicelist.List) {
	warning := l.Warning()
	found := slices.ContainsFunc(l.Services, func(s service.Service) bool { return len(s.Instances) > 0 })
	if warning == "" && l.HidesV3() && (!found || cli.IsTerminal(d.app.Stderr)) { // v3 may have none, so a script that finds instances is spared
		warning = service.HiddenV3
	}
	if warning != "" && warning != d.warned {
		d.app.Warnf("Warning: %s.", cli.Printable(warning))
	}
	d.warned = warning
}

func (d *discovery) printAddresses(instances []recipe.Instance) error {
	app, addresses, lines := d.app, []string{}, []string{}
	for _, in := range instances {
		if in.Weight > 0 {
			addresses, lines = append(addresses, in.Address), append(lines, cli.Printable(in.Address))
		}
	}
	if app.JSON() || d.watch && !app.Pretty() {
		if d.printed != nil && slices.Equal(d.printed, addresses) {
			return nil // only attributes have changed
		}
		d.printed = addresses
		return app.Result(addresses, "%s", strings.Join(lines, " "))
	}
	if d.watch {
		app.ClearScreen()
	}
	if app.Pretty() {
		count := cli.Count(len(addresses), "instance")
		if draining := len(instances) - len(addresses); draining > 0 {
			count += fmt.Sprintf(", and %d draining", draining)
		}
		lines = append(lines, app.Paint(cli.Faint, count))
	}
	for _, line := range lines {
		if _, err := fmt.Fprintln(app.Stdout, line); err != nil {
			return err
		}
	}
	return nil
}

func (d *discovery) printInstances(instances []recipe.Instance) error {
	if d.app.JSON() {
		return d.app.PrintJSON(instances)
	}
	if d.watch {
		d.app.ClearScreen()
	}
	// In a pipe the columns never change, because scripts split the lines.
	columns := []string{"ADDRESS", "WEIGHT", "TAGS", "META"}
	if d.app.Pretty() && slices.ContainsFunc(instances, func(in recipe.Instance) bool { return in.API == service.V3 }) {
		columns = append(columns, "API")
	}
	table := d.app.Table(columns...)
	for _, in := range instances {
		var pairs []string
		for _, name := range slices.Sorted(maps.Keys(in.Meta)) {
			pairs = append(pairs, name+"="+cli.Printable(in.Meta[name]))
		}
		row := []any{cli.Printable(in.Address), in.Weight, cli.Printable(strings.Join(in.Tags, ",")), strings.Join(pairs, " "), cli.Printable(in.API)}
		table.Row(row[:len(columns)]...)
	}
	if err := table.Flush(); err != nil || !d.watch {
		return err
	}
	_, err := fmt.Fprintln(d.app.Stdout) // so that a reader sees where a list ends, also an empty one
	return err
}
