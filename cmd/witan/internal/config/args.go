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

// prepare scans args by the rules of package flag, and rewrites each flag as --name=value. It registers
// the ignored flags that occur. It also applies cleanValue, because systemd units pass variables on
// as flags: --name="${ETCD_NAME}".
func (p *parser) prepare(args []string) (prepared, warnings []string, err error) {
	seen := map[string]string{} // the last value of each setting
	i := 0
	for ; i < len(args); i++ {
		arg := args[i]
		if len(arg) < 2 || arg[0] != '-' || arg == "--" {
			break // no more flags
		}
		name, value, hasValue := strings.Cut(strings.TrimPrefix(arg[1:], "-"), "=")
		if name == "" || name[0] == '-' || name == "h" {
			break // package flag handles these
		}
		last := i+1 == len(args)
		bare := !hasValue && (last || strings.HasPrefix(args[i+1], "-"))
		spec, known := p.lookup(name)
		if !known {
			if spec, known = p.acceptIgnored(name, bare); !known {
				return nil, warnings, UnknownFlag(name, p.names("--"))
			}
		}
		boolean := TakesNoValue(p.set.Lookup(name))
		if spec.warning != "" { // the type of an ignored flag is unknown, so each occurrence decides for itself
			if bare && !boolean && !last {
				p.swallowed = append(p.swallowed, i+1)
			}
			boolean = bare
		}
		switch {
		case hasValue:
		case boolean:
			value = "true"
		case last:
			return append(prepared, arg), warnings, nil // package flag reports the missing value
		default:
			i++
			value = args[i]
			if next := p.flagIn(value); next != nil {
				warnings = append(warnings, fmt.Sprintf("--%s has no effect, because it is taken as the value of --%s; give --%[2]s a value of its own", next.Name, name))
			}
		}
		value, more := cleanValue("--"+name, spec, value)
		warnings = append(warnings, more...)
		if earlier, repeated := seen[spec.setting()]; repeated {
			warning := "--" + name + " is repeated, and only the last counts"
			if slices.Contains(seemRepeatable, name) {
				warnings = append(warnings, warning)
			} else if earlier != value && !addsUp(p.set.Lookup(name)) {
				p.notices = append(p.notices, warning)
			}
		}
		seen[spec.setting()] = value
		prepared = append(prepared, "--"+name+"="+value)
	}
	return append(prepared, args[i:]...), warnings, nil
}

// addsUp reports whether a flag keeps the values of all its occurrences.
func addsUp(f *flag.Flag) bool {
	switch f.Value.(type) {
	case Adding, *PublicKeys:
		return true
	}
	return false
}

// flagIn returns the flag that a word such as --name or --name=value sets, or nil.
func (p *parser) flagIn(word string) *flag.Flag {
	if !strings.HasPrefix(word, "-") {
		return nil
	}
	name, _, _ := strings.Cut(strings.TrimLeft(word, "-"), "=")
	return p.set.Lookup(name)
}

// operandError returns the error for args[i], which is neither a flag nor a flag's value.
func (p *parser) operandError(args []string, i int) error {
	word := MaskPassword(args[i])
	if i > 0 && !strings.Contains(args[i-1], "=") {
		if f := p.flagIn(args[i-1]); f != nil && TakesNoValue(f) {
			return &booleanOperandError{word: OperandError(word), flag: f.Name}
		}
	}
	return OperandError(word)
}

// booleanOperandError is an OperandError for a word that follows a boolean flag, as in "--debug true".
type booleanOperandError struct {
	word OperandError
	flag string
}

func (e *booleanOperandError) Unwrap() error { return e.word }

func (e *booleanOperandError) Error() string {
	return fmt.Sprintf("%q is not a flag; %s", string(e.word), BooleanAdvice(e.flag))
}

// BooleanAdvice says how to give a value to the named boolean flag.
func BooleanAdvice(name string) string {
	return fmt.Sprintf("--%s takes no separate value, so write --%[1]s=true or --%[1]s=false", name)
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
