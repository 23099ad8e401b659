package render

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// maxVariableBytes is Linux's limit for "NAME=value" with its final NUL.
const maxVariableBytes = 128 << 10

// variables are environment variables by name.
type variables map[string]string

// naming says how keys become the names of variables.
type naming struct {
	prefix    string
	separator string // "" for the default, which is "_" and upper case
}

// namesOf returns the names for a relative key, which must not be empty. The first is valid in a shell. With a
// separator, the exact name follows if it differs, because .NET binds a setting such as orders-db by no other name.
func (n naming) namesOf(key string) []string {
	if n.separator == "" {
		return []string{treefile.VariableName(n.prefix + key)}
	}
	exact := n.prefix + strings.ReplaceAll(key, "/", n.separator)
	if isShellName(exact) || !isEnvName(exact) {
		return []string{treefile.ShellName(exact)}
	}
	return []string{treefile.ShellName(exact), exact}
}

func isShellName(name string) bool { return name != "" && treefile.ShellName(name) == name }

// isEnvName reports whether both an environment and the cache's JSON can hold a name.
func isEnvName(name string) bool {
	return name != "" && utf8.ValidString(name) && !strings.ContainsAny(name, "=\x00")
}

// newVariables converts the values of a snapshot. It rejects values that no
// process can start with, so that a running one is not stopped for them.
func newVariables(n naming, values map[string]string) (variables, error) {
	vars, keys := variables{}, map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if key == "/" && len(values) > 1 { // v3 has a key beside the directory, and it has no name here
			continue
		}
		if key == "/" {
			return nil, errors.New("not a directory; give the directory above it")
		}
		value := values[key]
		for _, name := range n.namesOf(key[1:]) {
			if other, taken := keys[name]; taken && vars[name] != value {
				return nil, fmt.Errorf("both %q and %q become %s, and their values differ; rename or remove one", other, key, name)
			}
			if strings.Contains(value, "\x00") || len(name+"=")+len(value) >= maxVariableBytes {
				return nil, fmt.Errorf("%q has a NUL byte or more than 128 KiB; write it to a file with 'witanctl template'", key)
			}
			vars[name], keys[name] = value, key
		}
	}
	return vars, nil
}

func (v variables) names() []string { return slices.Sorted(maps.Keys(v)) }

// forShell returns the variables without the exact names, which a shell would reject or even evaluate.
func (v variables) forShell() variables {
	valid := maps.Clone(v)
	maps.DeleteFunc(valid, func(name, _ string) bool { return !isShellName(name) })
	return valid
}

// script returns shell commands that set variables from forShell. For a terminal it spells
// control characters as $'\033', which not every shell reads.
func (v variables) script(forTerminal bool) string {
	var lines []string
	for _, name := range v.names() {
		word := "'" + strings.ReplaceAll(v[name], "'", `'\''`) + "'"
		if forTerminal && cli.Escape(word) != word {
			word = cli.ShellQuote(v[name])
		}
		lines = append(lines, "export "+name+"="+word)
	}
	return strings.Join(lines, "\n")
}
