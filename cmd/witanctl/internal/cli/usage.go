package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// plainSwitch hides a value's method IsBoolFlag, for which pflag would print "--flag[=true|false]".
type plainSwitch struct{ pflag.Value }

func showPlainSwitches(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "bool" {
			f.Value = plainSwitch{f.Value}
		}
	})
}

// FlagUsages describes flags as the help does.
func FlagUsages(flags *pflag.FlagSet) string {
	showPlainSwitches(flags)
	return flags.FlagUsages()
}

// usePlainSwitches applies showPlainSwitches when help is printed, because cobra adds --help only then.
func usePlainSwitches(root *cobra.Command) {
	usage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		showPlainSwitches(cmd.LocalFlags())
		showPlainSwitches(cmd.InheritedFlags())
		return usage(cmd)
	})
}
