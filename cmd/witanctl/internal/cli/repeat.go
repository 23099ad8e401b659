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
	words := append(strings.Fields(a.Program()), cmd.Name())
	if c := a.Connection; c.DiscoverySRV != "" {
		words = append(words, "--discovery-srv", c.DiscoverySRV)
	} else if len(c.Endpoints) > 0 {
		words = append(words, "--endpoints", strings.Join(c.Endpoints, ","))
	}
	omitted := append(flagAliases("endpoints"), "endpoints", "discovery-srv", "password", "auth-jwt-token")
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch value := f.Value.String(); {
		case slices.Contains(omitted, f.Name):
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
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") }) {
		words = append(words, "--")
	}
	words = append(words, args...)
	for i, word := range words {
		words[i] = ShellQuote(word)
	}
	return strings.Join(words, " ")
}
