package command

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/spelling"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// parse sets the flags and fills call. It returns flag.ErrHelp if the line asks for help.
func (c *Command) parse(call *Call, flags *flag.FlagSet, args []string) error {
	if c.Raw {
		call.Operands = args
		return nil
	}
	own, err := c.split(call, flags, args)
	if err != nil {
		return err
	}
	if err := flags.Parse(own); err != nil {
		return Usagef("%w", err)
	}
	if c.Settings != NoSettings {
		settings, warnings, err := config.Parse(call.ConfigArgs, call.Env)
		if Warn(call.Stderr, warnings...); err != nil {
			return err
		}
		if call.Config = &settings; settings.Help {
			return flag.ErrHelp
		}
	}
	if c.Source && call.Source == "" && len(call.Operands) > 0 {
		call.Source, call.Operands = call.Operands[0], call.Operands[1:]
	}
	switch n := len(call.Operands); {
	case n < c.MinOperands:
		return Usagef("an operand is missing")
	case n > c.MaxOperands:
		extra, hint := call.Operands[c.MaxOperands], ""
		i := slices.Index(args, extra)
		if followsFlag(args, i) && args[i-1] != "--" && args[i-1] != "-" { // any other flag would have taken the word
			hint = "; " + config.BooleanAdvice(strings.TrimLeft(args[i-1], "-"))
		} else if followsFlag(args, i-1) || i > 0 && strings.Contains(args[i-1], "=") {
			hint = ", and a value with a space needs quotes"
		}
		return Usagef("%q is not a flag; %s takes no further operand%s", config.MaskPassword(extra), c.Name, hint)
	}
	return nil
}

// followsFlag reports whether args[i] may be the value of the word before it.
func followsFlag(args []string, i int) bool {
	return i > 0 && strings.HasPrefix(args[i-1], "-") && !strings.Contains(args[i-1], "=")
}

// split sorts the words into the command's own flags, call.ConfigArgs and call.Operands. They may come in any order,
// which package flag does not allow; pflag would, but it reads -name as four letters. Each flag follows the rules of
// package flag: it has one dash or two, and takes the next word unless it has "=" or is a boolean.
// All words after "--" are operands.
func (c *Command) split(call *Call, flags *flag.FlagSet, args []string) (own []string, err error) {
	for i := 0; i < len(args); i++ {
		word, to := args[i], &call.Operands
		name, _, hasValue := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(word, "-"), "-"), "=")
		f := flags.Lookup(name)
		switch {
		case word == "-" || !strings.HasPrefix(word, "-"):
			f = nil
		case word == "--":
			call.Operands = append(call.Operands, args[i+1:]...)
			return own, err
		case f != nil:
			to = &own
		case name == "h", name == "help" && (!hasValue || c.Settings == NoSettings):
			return nil, flag.ErrHelp
		default:
			if c.Settings != NoSettings {
				f = config.LookupFlag(name, i+1 == len(args) || strings.HasPrefix(args[i+1], "-"))
			}
			if f != nil {
				to = &call.ConfigArgs
			} else {
				err = cmp.Or(err, config.UnknownFlag(name, c.flagWords())) // --help may follow
			}
		}
		*to = append(*to, word)
		if f != nil && !hasValue && !config.TakesNoValue(f) && i+1 < len(args) {
			i++
			*to = append(*to, args[i])
		}
	}
	return own, err
}

// Explain improves an error of config.Parse for a word that seems to be meant as a command.
func (p *Program) Explain(err error, args []string) error {
	if _, malformed := errors.AsType[*config.UsageError](err); malformed { // as by a flag of witanctl
		for i, word := range args {
			if slices.Contains(spelling.ClientCommands, word) && !followsFlag(args, i) {
				return fmt.Errorf("%w; the client program has witanctl %s", err, word)
			}
		}
	}
	stray, ok := errors.AsType[config.OperandError](err)
	switch word := string(stray); {
	case !ok:
	case p.Find(word) != nil:
		return fmt.Errorf("a command comes before its flags; write witan %s …", word)
	case word == args[0] || slices.Contains(spelling.ClientCommands, word):
		return p.unknown(word)
	}
	return err
}

// unknown returns the error for a word that is not in the table.
func (p *Program) unknown(word string) error {
	switch near := spelling.Nearest(word, append(p.Names(), spelling.ClientCommands...)); {
	case near == "":
		return fmt.Errorf("%q is neither a command nor a flag; witan --help lists both", word)
	case p.Find(near) != nil:
		return fmt.Errorf("unknown command %q; did you mean witan %s?", word, near)
	default:
		return fmt.Errorf("unknown command %q; did you mean witanctl %s? witan is the server, and witanctl is its client", word, near)
	}
}

// Duration returns the parser of a flag for a duration.
func Duration(d *time.Duration) func(string) error {
	return func(text string) (err error) {
		*d, err = timefmt.ParseDuration(text)
		return err
	}
}
