package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/internal/util/timefmt"
)

// WidenDurations gives the grammar of timefmt.ParseDuration to each flag of the type duration at and below cmd.
// So a command can declare its flags with pflag's DurationVar.
func WidenDurations(cmd *cobra.Command) {
	widen := func(f *pflag.Flag) {
		if f.Value.Type() != "duration" {
			return
		}
		f.Value = wideDuration{f.Value}
		if f.DefValue == "0s" {
			f.DefValue = "0" // the help omits "0s" only for pflag's own type
		}
	}
	cmd.Flags().VisitAll(widen)
	cmd.PersistentFlags().VisitAll(widen)
	for _, sub := range cmd.Commands() {
		WidenDurations(sub)
	}
}

// wideDuration passes a duration on in Go's syntax.
type wideDuration struct{ pflag.Value }

// Set implements pflag.Value.
func (w wideDuration) Set(text string) error {
	d, err := timefmt.ParseDuration(text)
	if err != nil {
		return err
	}
	return w.Value.Set(d.String())
}
