package config

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/spelling"
)

// fromFlag is the source of a flag that was set on the command line.
const fromFlag = "flag"

// seemRepeatable lists witan's own flags that users may expect to add up. The first is a single path. The second
// has the rule of etcd's flag for peers, and adding up would admit clients that a command line has shut out.
var seemRepeatable = []string{"backup-recipients-file", "client-cert-allowed-cn"}

// applyArgs sets flags from the command line and returns the arguments that follow them.
func (p *parser) applyArgs(args []string) (rest, warnings []string, err error) {
	args, warnings, err = p.prepare(args)
	if err != nil {
		return nil, warnings, err
	}
	if err := p.set.Parse(args); errors.Is(err, flag.ErrHelp) {
		return nil, nil, err
	} else if err != nil {
		return nil, warnings, &UsageError{err}
	}
	p.set.Visit(func(f *flag.Flag) {
		spec, _ := p.lookup(f.Name)
		p.sources[spec.setting()] = fromFlag
	})
	return p.set.Args(), warnings, nil
}

// prepare scans args by the rules of package flag, before that package parses them. It registers
// the ignored flags that occur. It also applies cleanValue, because systemd units pass variables on
// as flags: --name="${ETCD_NAME}".
func (p *parser) prepare(args []string) (prepared, warnings []string, err error) {
	prepared = slices.Clone(args)
	seen := map[string]bool{}
	for i := 0; i < len(prepared); i++ {
		arg := prepared[i]
		if len(arg) < 2 || arg[0] != '-' || arg == "--" {
			break // no more flags
		}
		name, value, hasValue := strings.Cut(strings.TrimPrefix(arg[1:], "-"), "=")
		if name == "" || name[0] == '-' || name == "h" {
			break // package flag handles these
		}
		spec, known := p.lookup(name)
		if !known {
			bare := !hasValue && (i+1 == len(prepared) || strings.HasPrefix(prepared[i+1], "-"))
			if spec, known = p.acceptIgnored(name, bare); !known {
				return nil, warnings, UnknownFlag(name, p.names("--"))
			}
		}
		if seen[name] && slices.Contains(seemRepeatable, name) {
			warnings = append(warnings, "--"+name+" is repeated, and only the last counts")
		}
		seen[name] = true
		var more []string
		switch {
		case hasValue:
			value, more = cleanValue("--"+name, spec, value)
			prepared[i] = "--" + name + "=" + value
		case !TakesNoValue(p.set.Lookup(name)) && i+1 < len(prepared):
			i++
			prepared[i], more = cleanValue("--"+name, spec, prepared[i])
		}
		warnings = append(warnings, more...)
	}
	return prepared, warnings, nil
}

// names returns the names of all flags that are not ignored, each with the prefix.
func (p *parser) names(prefix string) []string {
	var names []string
	for _, spec := range p.known {
		if spec.warning == "" {
			names = append(names, prefix+spec.name)
		}
	}
	return names
}

// UnknownFlag returns the error for a flag that does not exist. It suggests one of known, which have two dashes.
func UnknownFlag(name string, known []string) error {
	return &UsageError{fmt.Errorf("flag provided but not defined: -%s%s", name, didYouMean(spelling.Nearest("--"+name, known)))}
}

// LookupFlag returns the flag that Parse accepts under a name, or nil. bare says that no value follows,
// which makes a boolean of an ignored flag whose type is unknown.
func LookupFlag(name string, bare bool) *flag.Flag {
	p := newParser(new(Config))
	if _, known := p.lookup(name); !known {
		p.acceptIgnored(name, bare)
	}
	return p.set.Lookup(name)
}

// didYouMean returns a suggestion to append to a message, or "" if name is empty.
func didYouMean(name string) string {
	if name == "" {
		return ""
	}
	return "; did you mean " + name + "?"
}
