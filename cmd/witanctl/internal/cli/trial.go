package cli

import (
	"io"
	"slices"
	"strings"
)

// This file finds the command lines that are meant for v3 although nothing selects it. It parses a line with the
// commands of each API, so it needs no list of flags, and cannot mistake a value for a flag.

// progress is how far the commands of an API get with a command line.
type progress int

const (
	unknownCommand progress = iota
	badFlags
	badOperands
	accepted
)

// trial is the result of parsing a command line without running it.
type trial struct {
	progress progress
	operands int
	writeOut bool // the line has -w or --write-out
	command  bool // there are operands both before and after "--"
}

// isMeantForV3 reports whether v3 understands more of a command line than v2 does. Of the lines that v2 accepts, it is
// true only for those that hasV3Form lists.
func (a *App) isMeantForV3(line commandLine, args []string) bool {
	// Under its own name, witanctl rejects a flag of v3 instead of switching to other keys or users.
	// The members are the same in both APIs.
	member := slices.Index(line.words, "member") == 0
	if !a.IsEtcdctl() && !member || len(line.prefix) > 0 || line.cmd.Hidden || a.NewRoot == nil {
		return false
	}
	v2 := a.tryAs(2, args)
	if v2.progress == accepted {
		isOpen := a.IsEtcdctl() && !a.APIChosen
		return isOpen && v2.hasV3Form(line.words) && a.tryAs(3, args).progress == accepted
	}
	if v2.progress == badOperands && v2.operands == 0 {
		return false // v3 needs an operand too, but may notice that only when it runs
	}
	return a.tryAs(3, args).progress > v2.progress
}

// hasV3Form reports whether a line that v2 accepts has a form that etcd's etcdctl understands only in v3. v2 would print
// other output, or ignore the end of the range or the command.
func (t trial) hasV3Form(words []string) bool {
	switch Arg(words, 0, "") {
	case "member":
		return t.writeOut
	case "get":
		return t.operands == 2
	case "watch":
		return t.command
	}
	return false
}

// tryAs parses a command line for one API. It uses a tree of its own, because parsing sets the flags' variables.
// It relies on the commands' Args and PreRunE doing nothing but check the arguments.
func (a *App) tryAs(api API, args []string) trial {
	scratch := &App{Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard}
	root := a.NewRoot(scratch)
	if api == 3 {
		line := scratch.arrangeV3(root, args)
		if !HasV3(line.cmd) {
			return trial{progress: unknownCommand}
		}
		args = line.args()
	}
	cmd, rest, err := root.Find(normalizeArgs(root, args))
	if err != nil || !cmd.Runnable() {
		return trial{progress: unknownCommand}
	}
	cmd.InitDefaultHelpFlag()
	if cmd.ParseFlags(rest) != nil {
		return trial{progress: badFlags}
	}
	operands := cmd.Flags().Args()
	result := trial{progress: accepted, operands: len(operands), writeOut: cmd.Flags().Changed("write-out")}
	dash := cmd.ArgsLenAtDash()
	result.command = 0 < dash && dash < len(operands)
	if cmd.ValidateArgs(operands) != nil || cmd.PreRunE != nil && cmd.PreRunE(cmd, operands) != nil {
		result.progress = badOperands
	}
	return result
}
