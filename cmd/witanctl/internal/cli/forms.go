package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// isOnlyV2 reports whether a command line has a meaning in v2 and none in v3, by its command, its flags or its operands.
func (l *commandLine) isOnlyV2(group *cobra.Command, args []string) bool {
	if len(l.words) == 0 || HasV3(l.cmd) {
		return false
	}
	twin := l.v3Twin(group, args)
	if twin == nil {
		return true
	}
	v2Flag := false
	for _, name := range l.flags {
		inV2, inV3 := hasFlag(l.cmd.Flags(), name), hasFlag(twin.Flags(), name)
		if inV3 && !inV2 {
			return false
		}
		v2Flag = v2Flag || inV2 && !inV3 && !hasFlag(l.v3Flags, name)
	}
	switch strings.Join(l.words, " ") {
	case "member add", "member update": // v3 has the URLs in a flag
		return l.operands == 2
	case "elect": // an observer; v3 needs a proposal or --listen
		return l.operands == 1
	case "lock": // in v2 it would not exclude the holders that obey the variable, so v3 must reject the line
		return false
	}
	return v2Flag
}

// contends reports whether the command is lock or elect.
func (l *commandLine) contends() bool {
	return slices.Equal(l.words, []string{"lock"}) || slices.Equal(l.words, []string{"elect"})
}

// v3Twin returns the command that the same words name in v3, or nil.
func (l *commandLine) v3Twin(group *cobra.Command, args []string) *cobra.Command {
	if v3 := scan(group, group, args, subcommand); len(v3.words) == len(l.words) {
		return v3.cmd
	}
	for _, sibling := range l.cmd.Parent().Commands() { // in v3, role grant is short for role grant-permission
		if apisOf(sibling) == onlyV3 && strings.HasPrefix(sibling.Name(), l.cmd.Name()+"-") {
			return sibling
		}
	}
	return nil
}

// hasFlag reports whether name is a flag of the set, or only has letters of its flags, as in -rf.
func hasFlag(flags *pflag.FlagSet, name string) bool {
	unknown := func(letter string) bool { return len(letter) > 1 || flags.ShorthandLookup(letter) == nil }
	return flags.Lookup(name) != nil || !slices.ContainsFunc(strings.Split(name, ""), unknown)
}
