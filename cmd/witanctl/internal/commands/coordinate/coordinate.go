package coordinate

import (
	"context"
	"errors"
	"iter"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/timefmt"
	"github.com/witan-kv/witan/openapi/client"
)

// Exit codes that a supervised command is unlikely to use.
const (
	exitNotAcquired = 75
	exitLost        = 76
)

// Commands returns lock, elect, barrier, queue, and the commands for services.
func Commands(app *cli.App) []*cobra.Command {
	return []*cobra.Command{
		lockCommand(app), electCommand(app), barrierCommand(app), queueCommand(app),
		registerCommand(app), discoverCommand(app), servicesCommand(app), weightCommand(app), drainCommand(app), undrainCommand(app),
	}
}

// nameAnd accepts a name and between least and most further arguments.
func nameAnd(least, most int) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) == 0 || client.CleanKey(args[0]) == "/":
			return errors.New("a name is required")
		case len(args)-1 < least:
			return errors.New("an argument is missing")
		case len(args)-1 > most:
			return errors.New("too many arguments")
		}
		return nil
	}
}

// countFlag is a number of at least 1.
type countFlag int

func (*countFlag) Type() string { return "number" }

func (f *countFlag) String() string { return strconv.Itoa(int(*f)) }

func (f *countFlag) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return errors.New("give a whole number of at least 1")
	}
	*f = countFlag(n)
	return nil
}

// delayFlag is a duration or a number of seconds, and not negative.
type delayFlag struct{ time.Duration }

func (*delayFlag) Type() string { return "duration" }

func (f *delayFlag) Set(text string) (err error) {
	if f.Duration, err = timefmt.ParseDuration(text); err != nil || f.Duration < 0 {
		return errors.New("give a duration such as 30s or 2m, or a number of seconds")
	}
	return nil
}

// printEach connects, and prints a sequence until it fails or the user interrupts it.
func printEach[T any](ctx context.Context, app *cli.App, show func(T) error, watch func(*client.Client) iter.Seq2[T, error]) error {
	c, err := app.PatientClient(ctx)
	if err != nil {
		return cli.UnlessInterrupted(ctx, err)
	}
	for item, err := range watch(c) {
		if err == nil {
			err = show(item)
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}
