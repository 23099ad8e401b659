package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/internal/spelling"
)

// readOnly lists the commands that change no data, and the groups of commands, which only print their help.
var readOnly = strings.Fields(`get ls watch tree find changes history diff dump list status doctor health cluster-health discover
	version completion help member endpoint user role auth queue failed`)

// synonyms maps what other tools call a command to its name here, or to its help if it writes.
var synonyms = map[string]string{"export": "dump", "list": "ls", "cat": "get", "search": "find", "log": "history", "revert": "undo --help"}

// suggest returns the subcommand that was probably meant, or "". It is the nearest one, and of
// those one that only reads. Any other must be the only nearest, and differ by a single slip in a
// word of at least four letters: advice is followed without much thought. Cobra's own suggestions
// come in the order of the commands.
func suggest(parent *cobra.Command, typed string) string {
	const maxDistance = 2
	typed = strings.ToLower(typed)
	if name, known := synonyms[typed]; known && !parent.HasParent() {
		return name
	}
	best, nearest := maxDistance, []string(nil)
	for _, cmd := range parent.Commands() {
		if !cmd.IsAvailableCommand() && cmd.Name() != "help" {
			continue
		}
		d := spelling.Distance(typed, cmd.Name())
		if len(typed) >= 3 && strings.HasPrefix(cmd.Name(), typed) {
			d = min(d, 1)
		}
		if d < best {
			best, nearest = d, nil
		}
		if d == best && d < len(cmd.Name()) {
			nearest = append(nearest, cmd.Name())
		}
	}
	if i := slices.IndexFunc(nearest, func(name string) bool { return slices.Contains(readOnly, name) }); i >= 0 {
		return nearest[i]
	}
	if len(nearest) == 1 && (best == 0 || best == 1 && len(nearest[0]) >= 4) {
		return nearest[0]
	}
	return ""
}

// serverHint returns the end of a message about a command that only witan has, or "".
// The first operand is known even if a later flag could not be parsed.
func serverHint(cmd *cobra.Command) string {
	if word := cmd.Flags().Arg(0); (!cmd.HasParent() || cmd.Name() == "help") &&
		slices.Contains(spelling.ServerCommands, word) && subcommand(cmd.Root(), word) == nil {
		return "; the server program has 'witan " + word + "'"
	}
	return ""
}

// restoreHint returns the end of a message about a flag that only the server's restore has, or "".
func restoreHint(cmd *cobra.Command, err error) string {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if ok && cmd.Name() == "restore" && slices.Contains(strings.Fields("from at before founding data-dir address index-bump"), unknown.GetSpecifiedName()) {
		return "; the server program has 'witan restore', which makes a data directory, and 'witan replay', which makes a FILE from an archive"
	}
	return ""
}
