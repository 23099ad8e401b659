package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// dispatch chooses the API, arranges the commands for it, and returns the arguments for cobra.
func (a *App) dispatch(root *cobra.Command, args []string) ([]string, error) {
	group := subcommand(root, v3Group)
	if group == nil {
		return args, nil
	}
	line := scan(root, group, args, subcommand)
	source, err := a.chooseAPI(line, args)
	if err != nil {
		return nil, err
	}
	if source == etcdctlVariable && a.V3() && a.APIChosen && line.isOnlyV2(group, args) { // the variable is often set for a whole machine
		a.API, a.APIChosen = 2, false
	}
	a.apiHint = a.hintOfVariable(line)
	if !a.V3() || line.cmd.Hidden {
		a.usageHint = line.v3FlagHint(group)
		return args, nil
	}
	v3 := a.arrangeV3(root, args)
	if v3.cmd != root && !HasV3(v3.cmd) || len(v3.words) < len(line.words) {
		return nil, noV3Form(line, source)
	}
	return v3.args(), nil
}

// arrangeV3 gives root the commands and the global flags of v3, and returns what the arguments mean there.
func (a *App) arrangeV3(root *cobra.Command, args []string) commandLine {
	group := subcommand(root, v3Group)
	showV3(root, group)
	v3 := scan(root, group, args, abbreviated)
	a.etcdctlV3 = v3.cmd == root || apisOf(v3.cmd) == onlyV3
	a.useV3Flags(root.PersistentFlags(), group.PersistentFlags(), v3.cmd)
	return v3
}

// chooseAPI sets API and APIChosen, and returns the flag or the variable that has the say. Without a
// choice a command line is v2's if v2 has it. A variable with 2 does not hold for the lines that only v3 has.
func (a *App) chooseAPI(line commandLine, args []string) (source string, _ error) {
	source, value := "--api", line.values["api"]
	if value == "" && !line.group {
		source, value = apiVariable, getenv(apiVariable)
		if value == "" {
			source, value = etcdctlVariable, a.etcdctlSetting()
		}
	}
	a.API, a.APIChosen = 2, value != "" || line.group
	if err := a.API.Set(cmp.Or(value, "2")); err != nil && !line.completes() {
		return "", Usagef("%s: %w", source, err)
	}
	hasV2 := !line.group && apisOf(line.cmd) != onlyV3
	switch {
	case hasV2 && a.IsEtcdctl() && line.contends():
		// The form of the line must not choose, or two holders of one name would not exclude each other. etcdctl v2
		// has neither command.
		if !a.APIChosen {
			a.API = 3
		}
	case a.V3() || hasV2 && !a.isMeantForV3(line, args):
	case line.values["api"] != "":
		return "", Usagef("this command works on v3 only; leave out --api %s", value)
	default:
		a.API, a.APIChosen = 3, line.group
	}
	return source, nil
}

// ofNeitherAPI lists the commands for which the choice of an API does not change what they work on.
var ofNeitherAPI = strings.Fields("status doctor du top cluster-health backup version completion member queue publish subscribe barrier register discover weight")

// hintOfVariable returns the hint for a command that does not use the API that a variable asks for, or "".
func (a *App) hintOfVariable(line commandLine) string {
	if a.APIChosen || len(line.prefix) > 0 || line.cmd.Hidden || !line.cmd.Runnable() || len(line.words) == 0 || slices.Contains(ofNeitherAPI, line.words[0]) {
		return ""
	}
	for _, variable := range []string{apiVariable, etcdctlVariable} {
		if asked := apiIn(variable); asked != 0 && asked != a.API {
			return fmt.Sprintf("v%d is used, although %s asks for v%d; choose with --api 2 or --api 3", a.API, variable, asked)
		}
	}
	return ""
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
	switch {
	case line.group:
		cure = "leave out v3"
	case source == "--api":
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
