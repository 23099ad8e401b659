package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// seemRepeatable lists the flags that name one thing to run or to call, and that users may expect to add up.
var seemRepeatable = []string{"check", "reload", "post"}

// warnOfRepeats makes those flags, at and below cmd, warn when a value replaces another.
func (a *App) warnOfRepeats(cmd *cobra.Command) {
	for _, name := range seemRepeatable {
		if f := cmd.Flags().Lookup(name); f != nil && f.Value.Type() == "string" {
			f.Value = singleValue{f.Value, f, a}
		}
	}
	for _, sub := range cmd.Commands() {
		a.warnOfRepeats(sub)
	}
}

type singleValue struct {
	pflag.Value
	flag *pflag.Flag
	app  *App
}

// Set implements pflag.Value.
func (v singleValue) Set(text string) error {
	if v.flag.Changed && text != v.String() {
		v.app.Warnf("Warning: --%s is repeated, and only the last counts.", v.flag.Name)
	}
	return v.Value.Set(text)
}
