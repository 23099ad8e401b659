package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// commandLine is what must be known of the arguments before cobra parses them,
// because the two forms of a command have different flags.
type commandLine struct {
	prefix []string       // help, or the shell's request for completions
	words  []string       // the names of the command and its parents, without v3
	rest   []string       // flags and operands
	cmd    *cobra.Command // what words name
	group  bool           // the first word was v3
	flags  []string       // the names of the flags

	values   map[string]string // of the flags, by name
	operands int               // how many stand before "--"

	v3Flags *pflag.FlagSet // global with --api 3
}

// scan splits the arguments, and looks the names of commands up with find. It must not make cobra merge the flags of a command with
// those of its parents, since showV3 may give it others.
func scan(root, group *cobra.Command, args []string, find func(*cobra.Command, string) *cobra.Command) commandLine {
	line := commandLine{cmd: root, values: map[string]string{}, v3Flags: group.PersistentFlags()}
	for ; len(args) > 0 && args[0] != "--"; args = args[1:] {
		arg, operands := args[0], line.operands > 0
		switch sub := find(line.cmd, arg); {
		case len(args) == 1 && line.completes():
			line.rest = append(line.rest, arg) // it is still being typed
		case len(arg) > 1 && arg[0] == '-':
			name, value, hasValue := strings.Cut(strings.TrimLeft(arg, "-"), "=")
			line.rest, line.flags = append(line.rest, arg), append(line.flags, name)
			if !hasValue && len(args) > 1 && line.takesValue(name, args[1]) {
				args = args[1:]
				line.rest, value = append(line.rest, args[0]), args[0]
			}
			line.values[name] = value
		case !operands && line.cmd == root && arg == v3Group && !line.group:
			line.group = true
		case !operands && line.cmd == root && (arg == "help" || strings.HasPrefix(arg, cobra.ShellCompRequestCmd)):
			line.prefix = append(line.prefix, arg)
		case !operands && sub != nil:
			line.cmd, line.words = sub, append(line.words, sub.Name())
		default:
			line.operands, line.rest = line.operands+1, append(line.rest, arg)
		}
	}
	line.rest = append(line.rest, args...)
	return line
}

// args returns the arguments with the full names of the commands first.
func (l *commandLine) args() []string { return slices.Concat(l.prefix, l.words, l.rest) }

func (l *commandLine) completes() bool {
	return len(l.prefix) > 0 && strings.HasPrefix(l.prefix[0], cobra.ShellCompRequestCmd)
}

// takesValue reports whether next is the value of a flag. A flag that is not known yet
// belongs to a subcommand or to the other form.
func (l *commandLine) takesValue(name, next string) bool {
	for _, flags := range []*pflag.FlagSet{l.cmd.Flags(), l.cmd.Root().PersistentFlags(), l.v3Flags} {
		flag := flags.Lookup(name)
		if len(name) == 1 {
			flag = flags.ShorthandLookup(name)
		}
		if flag != nil {
			return flag.NoOptDefVal == ""
		}
	}
	return subcommand(l.cmd, next) == nil && !strings.HasPrefix(next, "-") && next != "help"
}

// v3FlagHint returns the end of a message about a flag that only the v3 form of the command has, or "".
func (l *commandLine) v3FlagHint(twin *cobra.Command) string {
	for _, word := range l.words {
		if twin = subcommand(twin, word); twin == nil {
			return ""
		}
	}
	for _, name := range l.flags {
		if cmp.Or(twin.Flags().Lookup(name), l.v3Flags.Lookup(name)) != nil && l.cmd.Flag(name) == nil {
			return fmt.Sprintf("; --%s is a flag of '%s'", name, twin.CommandPath())
		}
	}
	return ""
}
