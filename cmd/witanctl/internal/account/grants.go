package account

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

// Help describes the flags of Grants.
const Help = `With --read or --readwrite, also create a role of the same name with those
permissions, and grant it to the user. A pattern is a key, or a prefix followed
by *. If the user or the role exists, the command fails and changes nothing. After
any other failure, it removes what it has created.`

// reservedNames are the users and roles with a meaning for the server. A grant to the guests would be one to everybody.
var reservedNames = []string{"root", "guest", "witan-guest", service.MarkerRole}

// Grants is the flags --read and --readwrite.
type Grants struct{ read, readWrite []string }

// Bind defines the flags.
func (g *Grants) Bind(flags *pflag.FlagSet) {
	flags.StringArrayVar(&g.read, "read", nil, "let the user read the keys that match this `pattern`; may be repeated")
	flags.StringArrayVar(&g.readWrite, "readwrite", nil, "let the user read and write the keys that match this `pattern`; may be repeated")
}

// Patterns returns each pattern of both flags once.
func (g *Grants) Patterns() []string { return distinct(slices.Concat(g.read, g.readWrite)) }

// Given reports whether the command line has one of the flags.
func (g *Grants) Given() bool { return len(g.Patterns()) > 0 }

func (g *Grants) access() client.Access {
	return client.Access{Read: g.Patterns(), Write: distinct(g.readWrite)}
}

func distinct(patterns []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(patterns)))
}

// Validate rejects grants that no cluster should give to this name.
func (g *Grants) Validate(name string) error {
	switch {
	case name == "":
		return errors.New("the user name is empty")
	case slices.Contains(reservedNames, name):
		return fmt.Errorf("the name %s is reserved; choose another, or leave out --read and --readwrite", name)
	case slices.Contains(g.Patterns(), ""):
		return errors.New("a pattern is empty; give a key, or a prefix followed by *")
	}
	return nil
}

// AdviseOnPattern warns of a granted pattern that matches less than it seems to. flag is the one that gave it.
func AdviseOnPattern(app *cli.App, flag, pattern string) {
	switch prefix := strings.TrimSuffix(pattern, "*"); {
	case strings.ContainsAny(prefix, "*?[{") || strings.HasSuffix(pattern, "/.*"):
		app.Warnf("Warning: only a final * is a wildcard, so %q matches its other characters literally", pattern)
	case strings.HasSuffix(pattern, "/"):
		app.Warnf("Warning: %q matches only the directory itself; for the keys in it use %s %s", pattern, flag, cli.ShellQuote(pattern+"*"))
	case strings.TrimSpace(prefix) != prefix:
		app.Warnf("Warning: the pattern %q has white space at its end", pattern)
	}
}

// Advise calls AdviseOnPattern for each pattern.
func (g *Grants) Advise(app *cli.App) {
	for _, pattern := range g.read {
		AdviseOnPattern(app, "--read", pattern)
	}
	for _, pattern := range g.readWrite {
		AdviseOnPattern(app, "--readwrite", pattern)
	}
}
