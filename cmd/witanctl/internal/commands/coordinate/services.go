package coordinate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/openapi/client"
)

func servicesCommand(app *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "services [NAME]",
		Short: "Show which instances are up, drained or down",
		Long: `Print each service with the number of its instances that are up, drained and down.
With NAME, print that service's instances, and why and for how long any are down.
Drained hosts follow the table, with their authors, reasons and ages.

An instance is down if its check or its command has failed, or if it has stopped
renewing. It stays visible until it returns or deregisters, or for a day. To remove
it earlier, run "witanctl rm /services/NAME/_down/ID".`,
		Example: "  witanctl services\n  witanctl services web\n  witanctl services -o json",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := strings.TrimPrefix(cli.Arg(args, 0, ""), service.Dir+"/")
			if err := service.CheckName(name); len(args) > 0 && err != nil {
				return cli.Usagef("%v", err)
			}
			return app.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				l, err := servicelist.GetWithDown(ctx, c, name)
				if err != nil {
					return err
				}
				return printServices(app, l, name)
			})
		},
	}
}

func printServices(app *cli.App, l servicelist.List, name string) error {
	if !l.Served() {
		return fmt.Errorf("witanctl services %w", client.ErrNeedsWitan)
	}
	if l.Drains == nil {
		app.Warnf("Warning: this member is older than 0.12.0, so it cannot tell what is down or which hosts are drained.")
	}
	if warning := l.Warning(); warning != "" {
		app.Warnf("Warning: %s.", cli.Printable(warning))
	}
	for _, text := range doctor.Evaders(l.Listing) {
		app.Warnf("Warning: %s. %s", text, doctor.EvaderAdvice)
	}
	if name != "" {
		l.Drains = slices.DeleteFunc(l.Drains, func(d service.Drain) bool { return !l.Services[0].HasHost(d.Host) })
	}
	if app.JSON() {
		return app.PrintJSON(map[string]any{"services": l.Services, "drains": l.Drains})
	}
	var err error
	if name == "" {
		err = printCounts(app, l.Listing)
	} else {
		err = printStates(app, l.Listing)
	}
	separator := "\n"
	for _, d := range l.Drains {
		err = errors.Join(err, app.Printf("%s%s\n", separator, doctor.DescribeDrain(d)))
		separator = ""
	}
	return err
}

func printCounts(app *cli.App, l service.Listing) error {
	count := func(n int, color cli.Color) string {
		if n == 0 {
			return "0"
		}
		return app.Paint(color, fmt.Sprint(n))
	}
	table := app.Table("SERVICE", "UP", "DRAINED", "DOWN")
	for _, s := range l.Services {
		up := len(slices.DeleteFunc(slices.Clone(s.Instances), func(in service.Instance) bool { return in.Weight == 0 }))
		down := count(len(s.Down), cli.Red)
		if l.Drains == nil {
			down = "?"
		}
		table.Row(cli.Printable(s.Name), up, count(len(s.Instances)-up, cli.Yellow), down)
	}
	return table.Flush()
}

// printStates prints the one service of l, with what is down first.
func printStates(app *cli.App, l service.Listing) error {
	s := l.Services[0]
	if len(s.Instances) == 0 && len(s.Down) == 0 {
		app.Warnf("The service %s has no instances.", cli.Printable(s.Name))
		return nil
	}
	age := func(t time.Time) string { return timefmt.Age(time.Since(t)) }
	table := app.Table("ADDRESS", "STATE", "WEIGHT", "FOR", "REASON")
	for _, in := range s.Down {
		reason := in.Reason
		if in.Output != "" {
			reason += ": " + strings.Join(strings.Fields(in.Output), " ")
		}
		table.Row(cli.Printable(in.Address), app.Paint(cli.Red, "down"), in.Weight, age(in.Since), cli.Printable(reason))
	}
	for _, in := range s.Instances {
		state, since, reason := "up", "", ""
		if in.Weight == 0 {
			state = app.Paint(cli.Yellow, "drained")
		}
		if d, drained := l.DrainOf(in); l.EvadesDrain(in) {
			reason = "its host is drained, but it gets traffic"
		} else if drained {
			since, reason = age(d.Since), strings.TrimSuffix("host drained: "+d.Reason, ": ")
		}
		table.Row(cli.Printable(in.Address), state, in.Weight, since, cli.Printable(reason))
	}
	return table.Flush()
}
