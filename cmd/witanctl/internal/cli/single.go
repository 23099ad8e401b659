package cli

import (
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// singleFlags take one value, although users may expect several to add up. They name what a command changes, runs
// or calls, or a condition. Other flags keep their last value, so that a wrapper's defaults can be overridden.
var singleFlags = []string{
	"swap-with-value", "swap-with-index", "with-value", "with-index", "lease",
	"prefix", "to-prefix", "dest-prefix", "state-key", "state-file", "name", "peer-urls",
	"snap", "config", "confdir", "cache", "backup-dir", "data-dir",
	"check", "reload", "post",
}

// RejectRepeats makes those flags, at and below cmd, fail if a value would replace another.
func RejectRepeats(cmd *cobra.Command) {
	for _, name := range singleFlags {
		if f := cmd.Flags().Lookup(name); f != nil && f.Value.Type() != "bool" {
			f.Value = &singleValue{Value: f.Value, flag: f}
		}
	}
	for _, sub := range cmd.Commands() {
		RejectRepeats(sub)
	}
}

type singleValue struct {
	pflag.Value
	flag  *pflag.Flag
	given string // as it was typed
}

// Set implements pflag.Value.
func (v *singleValue) Set(text string) error {
	if v.flag.Changed && text != v.given {
		return fmt.Errorf("--%s is repeated, but takes one value; give it only once", v.flag.Name)
	}
	v.given = text
	return v.Value.Set(text)
}
