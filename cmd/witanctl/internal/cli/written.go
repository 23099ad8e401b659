package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/internal/v2key"
)

// writtenKeys says which arguments name a v2 key that a command changes. These commands resolve their keys before
// the client sees them, so the client cannot reject "." and "..".
var writtenKeys = map[string][]int{
	"cp": {1}, "mv": {0, 1}, "edit": {0}, "load": {1}, "restore": {1}, "rollback": {0}, "undo": {0}, "forget": {0},
	"lock": {0}, "elect": {0}, "barrier": {0}, "register": {0}, "weight": {0}, "publish": {0}, "subscribe": {0},
	"queue push": {0}, "queue pop": {0}, "queue ack": {0}, "queue fail": {0}, "queue retry": {0}, "queue cancel": {0}, "queue purge": {0},
}

// checkWrittenKeys applies v2key.CheckWrite to the arguments of a command. In v3, dots are ordinary characters.
func (a *App) checkWrittenKeys(cmd *cobra.Command, args []string) error {
	if a.V3() {
		return nil
	}
	_, name, _ := strings.Cut(cmd.CommandPath(), " ")
	for _, i := range writtenKeys[name] {
		if err := v2key.CheckWrite(Arg(args, i, "")); err != nil {
			return err
		}
	}
	also, _ := cmd.Flags().GetStringArray("also") // only queue pop has it
	for _, queue := range also {
		if err := v2key.CheckWrite(queue); err != nil {
			return err
		}
	}
	return nil
}
