package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// TakesValue is the key of a command annotation. It says that the second
// argument is a value, which may begin with a dash, as in `set /offset -1`.
const TakesValue = "takes-value"

// longFlag matches what is probably a mistyped flag and not a value.
var longFlag = regexp.MustCompile(`^--[a-z][a-z-]*(=\S*)?$`)

// normalizeArgs rewrites two things that etcdctl accepts and pflag does not: a
// long flag with one dash (-ttl 5), and a value that begins with a dash.
func normalizeArgs(cmd *cobra.Command, args []string) []string {
	out := make([]string, 0, len(args)+1)
	var operands []string // of a command with TakesValue; they move behind "--"
	for ; len(args) > 0 && args[0] != "--"; args = args[1:] {
		arg := args[0]
		_, takesValue := cmd.Annotations[TakesValue]
		name, _, hasValue := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(arg, "-"), "-"), "=")
		dashed := len(arg) > 1 && arg[0] == '-'
		switch flag := lookupFlag(cmd, name); {
		case dashed && flag != nil:
			if len(name) > 1 {
				arg = "--" + strings.TrimLeft(arg, "-")
			}
			out = append(out, arg)
			if !hasValue && flag.NoOptDefVal == "" {
				if len(args) == 1 {
					return out // pflag reports the missing value
				}
				args = args[1:]
				out = append(out, args[0])
			}
		case takesValue && (!dashed || len(operands) == 1 && !longFlag.MatchString(arg)):
			operands = append(operands, arg)
		case arg == cobra.ShellCompRequestCmd || arg == cobra.ShellCompNoDescRequestCmd:
			return append(out, args...)
		default:
			cmd = descend(cmd, arg)
			out = append(out, arg)
		}
	}
	if len(operands) == 0 {
		return append(out, args...)
	}
	return slices.Concat(out, []string{"--"}, operands, args[min(1, len(args)):])
}

func lookupFlag(cmd *cobra.Command, name string) *pflag.Flag {
	cmd.InitDefaultHelpFlag() // this also merges the inherited flags
	cmd.InitDefaultVersionFlag()
	if len(name) == 1 {
		return cmd.Flags().ShorthandLookup(name)
	}
	return cmd.Flags().Lookup(name)
}

// descend returns the subcommand called name, or cmd if there is none.
func descend(cmd *cobra.Command, name string) *cobra.Command {
	for _, sub := range cmd.Commands() {
		if sub.Name() == name || sub.HasAlias(name) {
			return sub
		}
	}
	return cmd
}

// Arg returns the optional argument at position i, or fallback.
func Arg(args []string, i int, fallback string) string {
	if i < len(args) {
		return args[i]
	}
	return fallback
}

// LimitArgs makes cmd reject more than n arguments, and returns it. Under the name etcdctl they pass, as in etcd.
// The check is part of RunE, because tryAs takes a line that fails Args or PreRunE for one of the other API.
func (a *App) LimitArgs(n int, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > n && !a.IsEtcdctl() {
			return Failf(a.exitCode(ExitFailure, ExitBadArgs),
				"too many arguments: quote what has spaces, or run the command several times; usage: %s", cmd.UseLine())
		}
		return run(cmd, args)
	}
	return cmd
}
