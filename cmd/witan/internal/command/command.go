// Package command runs the subcommands of witan from one table. The table gives the parser, --help, shell
// completion, the manual page and docs/commands.md. The package also prints the program's errors and its log.
package command

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

// Command is one row of the table.
type Command struct {
	Name    string
	Summary string   // what it does, as an imperative in lower case
	Usage   []string // what follows the name, the common form first
	Text    string   // the paragraphs of its help
	Terms   string   // lines that define the words of Usage; docs/commands.md defines them once for all commands

	// Source says that the command reads something, which is named by --from or else by the first operand.
	Source bool
	// MinOperands and MaxOperands bound the number of the other operands.
	MinOperands, MaxOperands int
	Settings                 Settings
	// Raw says that the command has another program's grammar, and gets all words as operands.
	Raw bool

	// Define declares the flags, and returns the function that uses their values. It is also called for the help,
	// so it must do nothing else. A flag without a usage text is hidden.
	Define func(*flag.FlagSet) Run
	// OtherFlags are described beside those of Define: important settings, or the flags of a raw command.
	OtherFlags []Flag
}

// Many is the MaxOperands of a command that takes any number.
const Many = math.MaxInt

// Settings says whether a command reads a member's settings from flags, variables and --config-file.
type Settings int

// The values of Settings.
const (
	NoSettings  Settings = iota
	FewSettings          // all are accepted, but only those in OtherFlags matter
	AllSettings
)

// Flag describes a flag. Name has no dashes.
type Flag struct{ Name, Help string }

// Run does the work of a command. Report turns its error into the exit status.
type Run func(context.Context, *Call) error

// NoFlags returns the Define of a command without flags.
func NoFlags(run Run) func(*flag.FlagSet) Run { return func(*flag.FlagSet) Run { return run } }

// Program is one run of witan.
type Program struct {
	Version        string
	Commands       []Command
	Env            []string
	Stdout, Stderr io.Writer
}

// Call is a parsed command line.
type Call struct {
	*Program
	Source   string // "" if none is given
	Operands []string

	Config     *config.Config // not validated; nil with NoSettings
	ConfigArgs []string       // the words from which Config was parsed
}

// Find returns the command with the given name, or nil.
func (p *Program) Find(name string) *Command {
	if i := slices.Index(p.Names(), name); i >= 0 {
		return &p.Commands[i]
	}
	return nil
}

// Names returns the names of all commands.
func (p *Program) Names() (names []string) {
	for _, c := range p.Commands {
		names = append(names, c.Name)
	}
	return names
}

// Run runs a command with the words that follow its name, and returns the exit status.
func (p *Program) Run(ctx context.Context, c *Command, args []string) int {
	call := &Call{Program: p}
	flags, run := c.define(call)
	err := c.parse(call, flags, args)
	if errors.Is(err, flag.ErrHelp) {
		c.WriteHelp(p.Stdout)
		return ExitOK
	}
	if err == nil {
		err = run(ctx, call)
	}
	return report(p.Stderr, err, fmt.Sprintf("usage: %s; see witan help %s", c.forms()[0], c.Name))
}

// define returns the command's own flags, of which --from writes to call.
func (c *Command) define(call *Call) (*flag.FlagSet, Run) {
	flags := flag.NewFlagSet(c.Name, flag.ContinueOnError)
	flags.SetOutput(io.Discard) // report prints the error
	if c.Source {
		flags.StringVar(&call.Source, "from", "", "another way to give the first operand")
	}
	return flags, c.Define(flags)
}

// flags returns the flags that the help lists.
func (c *Command) flags() (all []Flag) {
	flags, _ := c.define(new(Call))
	flags.VisitAll(func(f *flag.Flag) {
		if f.Usage != "" {
			all = append(all, Flag{f.Name, f.Usage})
		}
	})
	return append(all, c.OtherFlags...)
}

// flagWords returns the flags to complete and to suggest, with their dashes.
func (c *Command) flagWords() []string {
	words := []string{"--help"}
	for _, f := range c.flags() {
		words = append(words, "--"+f.Name)
	}
	if c.Settings == AllSettings {
		words = append(words, settingWords()...)
	}
	slices.Sort(words)
	return slices.Compact(words)
}

func settingWords() (words []string) {
	for _, f := range config.FlagDocs() {
		words = append(words, "--"+f.Name)
	}
	return words
}

// forms returns the lines of the usage.
func (c *Command) forms() (lines []string) {
	if len(c.Usage) == 0 {
		return []string{"witan " + c.Name}
	}
	for _, form := range c.Usage {
		lines = append(lines, "witan "+c.Name+" "+form)
	}
	return lines
}
