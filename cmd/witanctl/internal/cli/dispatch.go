package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// dispatch chooses the API, arranges the commands for it, and returns the arguments for cobra.
// ETCDCTL_API has no say: scripts for v2's keys run with it set to 3.
func (a *App) dispatch(root *cobra.Command, args []string) ([]string, error) {
	group := subcommand(root, v3Group)
	if group == nil {
		return args, nil
	}
	line := scan(root, group, args, subcommand)
	a.API = 2
	source, chosen := "--api", line.api
	if chosen == "" && !line.group {
		source, chosen = apiVariable, getenv(apiVariable)
	}
	if err := a.API.Set(cmp.Or(chosen, "2")); err != nil && !line.completes() {
		return nil, Usagef("%s: %w", source, err)
	}
	selects := func(flag string) bool { return slices.Contains(line.flags, flag) }
	needsV3 := line.group || apisOf(line.cmd) == onlyV3 || slices.ContainsFunc(strings.Fields(line.cmd.Annotations[SelectsV3]), selects)
	switch {
	case needsV3 && line.api != "" && !a.V3():
		return nil, Usagef("this command works on v3 only; leave out --api %s", line.api)
	case !needsV3 && !a.V3(), line.cmd.Hidden:
		a.usageHint = line.v3FlagHint(group)
		return args, nil
	}
	a.API = 3
	showV3(root, group)
	v3 := scan(root, group, args, abbreviated)
	if v3.cmd != root && !HasV3(v3.cmd) || len(v3.words) < len(line.words) {
		return nil, noV3Form(line, source)
	}
	a.etcdctlV3 = v3.cmd == root || apisOf(v3.cmd) == onlyV3
	a.useV3Flags(root.PersistentFlags(), group.PersistentFlags(), v3.cmd)
	return slices.Concat(v3.prefix, v3.words, v3.rest), nil
}

// abbreviated is subcommand that also takes the beginning of one name, as etcdctl v3 does: role grant, lease keep.
func abbreviated(cmd *cobra.Command, name string) *cobra.Command {
	if exact := subcommand(cmd, name); exact != nil || name == "" {
		return exact
	}
	matches := slices.DeleteFunc(cloneCommands(cmd), func(sub *cobra.Command) bool { return !strings.HasPrefix(sub.Name(), name) })
	if len(matches) == 1 && apisOf(matches[0]) == onlyV3 {
		return matches[0]
	}
	return nil
}

// nearestInV3 maps commands that only v2 has to what does their work in v3.
var nearestInV3 = map[string]string{
	"set": "put", "update": "put", "mk": "txn", "batch": "txn", "rm": "del", "rmdir": "del --prefix",
	"ls": "v3 get --prefix --keys-only", "exec-watch": "v3 watch",
	"user remove": "user delete", "role remove": "role delete",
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
// group v3 replace their twins, and those without a v3 form are hidden.
func showV3(root, group *cobra.Command) {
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
}
