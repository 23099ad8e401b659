package config

import (
	"flag"
	"io"
	"strings"
)

// SplitArgs reads the command line of a subcommand that also takes a member's settings. It sets the flags
// of own, and returns the settings for Parse and the arguments that are no flags. The three may be in any order.
func SplitArgs(own *flag.FlagSet, args []string) (settings, operands []string, err error) {
	c := defaults()
	p := newParser(&c)
	var ownArgs []string
	for len(args) > 0 && args[0] != "--" {
		to, words := &operands, 1
		if name, isFlag := strings.CutPrefix(args[0], "-"); isFlag && name != "" {
			name, _, hasValue := strings.Cut(strings.TrimPrefix(name, "-"), "=")
			f := own.Lookup(name)
			if to = &ownArgs; f == nil {
				if _, known := p.lookup(name); !known {
					p.acceptIgnored(name, len(args) == 1 || strings.HasPrefix(args[1], "-"))
				}
				to, f = &settings, p.set.Lookup(name) // Parse reports an unknown flag
			}
			if f != nil && !hasValue && !takesNoValue(f) {
				words = min(2, len(args))
			}
		}
		*to, args = append(*to, args[:words]...), args[words:]
	}
	if len(args) > 0 {
		operands = append(operands, args[1:]...)
	}
	own.SetOutput(io.Discard)
	if err := own.Parse(ownArgs); err != nil {
		return nil, nil, &UsageError{err}
	}
	return settings, operands, nil
}
