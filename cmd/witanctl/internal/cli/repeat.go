package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// CommandLine returns a line for a shell that runs cmd again with other arguments. It has the flags that were given, without
// passwords and tokens. It names the cluster even if a variable did so, because that may have been set for one command.
func (a *App) CommandLine(cmd *cobra.Command, args ...string) string {
	flags := a.repeatFlags(cmd, func(*pflag.Flag) bool { return true })
	if slices.ContainsFunc(args, looksLikeFlag) {
		flags = append(flags, "--")
	}
	return a.shellLine(cmd.Name(), flags, args)
}

// OtherCommandLine returns a line for a shell that runs another command on the same cluster, as the same user.
func (a *App) OtherCommandLine(name string, args ...string) string {
	global := a.running.InheritedFlags()
	flags := a.repeatFlags(a.running, func(f *pflag.Flag) bool { return global.Lookup(f.Name) != nil })
	if slices.ContainsFunc(args, looksLikeFlag) {
		return a.shellLine(name, flags, []string{"--"}, args)
	}
	return a.shellLine(name, args, flags)
}

func looksLikeFlag(arg string) bool { return strings.HasPrefix(arg, "-") }

// repeatFlags returns the words for the cluster, and for those given flags of cmd that are wanted and not secret.
func (a *App) repeatFlags(cmd *cobra.Command, wanted func(*pflag.Flag) bool) (words []string) {
	if c := a.Connection; c.DiscoverySRV != "" {
		words = append(words, "--discovery-srv", c.DiscoverySRV)
	} else if len(c.Endpoints) > 0 {
		words = append(words, "--endpoints", strings.Join(c.Endpoints, ","))
	}
	omitted := append(flagAliases("endpoints"), "endpoints", "discovery-srv", "password", "auth-jwt-token")
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch value := f.Value.String(); {
		case slices.Contains(omitted, f.Name), !wanted(f):
		case f.Value == cmd.Flag("username").Value:
			name, _, _ := strings.Cut(value, ":")
			words = append(words, "--"+f.Name, name)
		case f.NoOptDefVal == "":
			words = append(words, "--"+f.Name, value)
		case f.NoOptDefVal == value:
			words = append(words, "--"+f.Name)
		default:
			words = append(words, "--"+f.Name+"="+value)
		}
	})
	return words
}

func (a *App) shellLine(command string, parts ...[]string) string {
	words := slices.Concat(strings.Fields(a.Program()), []string{command}, slices.Concat(parts...))
	for i, word := range words {
		words[i] = ShellQuote(word)
	}
	return strings.Join(words, " ")
}
