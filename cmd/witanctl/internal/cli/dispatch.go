package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// commandLine is what must be known of the arguments before cobra parses them,
// because the two forms of a command have different flags.
type commandLine struct {
	prefix []string       // help, or the shell's request for completions
	words  []string       // the names of the command and its parents, without v3
	rest   []string       // flags and operands
	cmd    *cobra.Command // what words name without --api 3
	group  bool           // the first word was v3
	api    string         // the value of --api
	flags  []string       // the names of the flags
}

// scan splits the arguments. It must not make cobra merge the flags of a command with
// those of its parents, since showV3 may give it others.
func scan(root *cobra.Command, args []string) commandLine {
	line := commandLine{cmd: root}
	operands := false
	for ; len(args) > 0 && args[0] != "--"; args = args[1:] {
		arg := args[0]
		switch sub := subcommand(line.cmd, arg); {
		case len(args) == 1 && line.completes():
			line.rest = append(line.rest, arg) // it is still being typed
		case len(arg) > 1 && arg[0] == '-':
			name, value, hasValue := strings.Cut(strings.TrimLeft(arg, "-"), "=")
			line.rest, line.flags = append(line.rest, arg), append(line.flags, name)
			if !hasValue && len(args) > 1 && line.takesValue(name, args[1]) {
				args = args[1:]
				line.rest, value = append(line.rest, args[0]), args[0]
			}
			if name == "api" {
				line.api = value
			}
		case !operands && line.cmd == root && arg == v3Group && !line.group:
			line.group = true
		case !operands && line.cmd == root && (arg == "help" || strings.HasPrefix(arg, cobra.ShellCompRequestCmd)):
			line.prefix = append(line.prefix, arg)
		case !operands && sub != nil:
			line.cmd, line.words = sub, append(line.words, arg)
		default:
			operands, line.rest = true, append(line.rest, arg)
		}
	}
	line.rest = append(line.rest, args...)
	return line
}

func (l *commandLine) completes() bool {
	return len(l.prefix) > 0 && strings.HasPrefix(l.prefix[0], cobra.ShellCompRequestCmd)
}

// takesValue reports whether next is the value of a flag. A flag that is not known yet
// belongs to a subcommand or to the other form.
func (l *commandLine) takesValue(name, next string) bool {
	for _, flags := range []*pflag.FlagSet{l.cmd.Flags(), l.cmd.Root().PersistentFlags()} {
		flag := flags.Lookup(name)
		if len(name) == 1 {
			flag = flags.ShorthandLookup(name)
		}
		if flag != nil {
			return flag.NoOptDefVal == ""
		}
	}
	return subcommand(l.cmd, next) == nil && !strings.HasPrefix(next, "-") && next != "help"
}

// dispatch chooses the API, arranges the commands for it, and returns the arguments for cobra.
// ETCDCTL_API has no say: scripts for v2's keys run with it set to 3.
func (a *App) dispatch(root *cobra.Command, args []string) ([]string, error) {
	line := scan(root, args)
	a.API = 2
	source, chosen := "--api", line.api
	if chosen == "" && !line.group {
		source, chosen = "WITANCTL_API", getenv("WITANCTL_API")
	}
	if err := a.API.Set(cmp.Or(chosen, "2")); err != nil && !line.completes() {
		return nil, Usagef("%s: %w", source, err)
	}
	selects := func(flag string) bool { return slices.Contains(line.flags, flag) }
	needsV3 := line.group || apisOf(line.cmd) == onlyV3 || slices.ContainsFunc(strings.Fields(line.cmd.Annotations[SelectsV3]), selects)
	switch {
	case needsV3 && line.api != "" && !a.V3():
		return nil, Usagef("this command works on v3 only; leave out --api %s", line.api)
	case !needsV3 && !a.V3(), line.cmd.Hidden, subcommand(root, v3Group) == nil:
		return args, nil
	}
	a.API = 3
	group := showV3(root)
	cmd := root
	for _, word := range line.words {
		if cmd = subcommand(cmd, word); cmd == nil || !HasV3(cmd) {
			return nil, noV3Form(line, source)
		}
	}
	a.etcdctlV3 = cmd == root || apisOf(cmd) == onlyV3
	a.useV3Flags(root.PersistentFlags(), group.PersistentFlags(), cmd)
	return slices.Concat(line.prefix, line.words, line.rest), nil
}

// nearestInV3 maps commands that only v2 has to what does their work in v3.
var nearestInV3 = map[string]string{
	"set": "put", "update": "put", "mk": "txn", "batch": "txn", "rm": "del", "rmdir": "del --prefix",
	"ls": "v3 get --prefix --keys-only", "exec-watch": "v3 watch",
	"user remove": "user delete", "user grant": "user grant-role", "user revoke": "user revoke-role",
	"role remove": "role delete", "role grant": "role grant-permission", "role revoke": "role revoke-permission",
}

func noV3Form(line commandLine, source string) error {
	name, cure := strings.Join(line.words, " "), "add --api 2"
	if line.group {
		cure = "leave out v3"
	} else if source == "--api" {
		cure = "leave out --api 3"
	}
	if nearest, known := nearestInV3[name]; known {
		cure += ", or try 'witanctl " + nearest + "'"
	}
	return Usagef("%s works on v2 only: %s", name, cure)
}

// showV3 makes root the tree that --api 3 sees, for help and completion too: the commands below the
// group v3 replace their twins, and those without a v3 form are hidden. It returns the emptied group.
func showV3(root *cobra.Command) *cobra.Command {
	group := subcommand(root, v3Group)
	root.RemoveCommand(group)
	for _, cmd := range cloneCommands(group) {
		twin := subcommand(root, cmd.Name())
		for _, sub := range cloneCommands(twin) {
			if HasV3(sub) && subcommand(cmd, sub.Name()) == nil {
				move(sub, cmd)
			}
		}
		cmd.GroupID = twin.GroupID
		root.RemoveCommand(twin)
		move(cmd, root)
	}
	for _, cmd := range root.Commands() {
		cmd.Hidden = cmd.Hidden || !HasV3(cmd)
	}
	root.Long, root.Example = group.Long, group.Example
	annotate(root, cobra.CommandDisplayNameAnnotation, root.Name()+" "+v3Group)
	return group
}
