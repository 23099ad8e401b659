package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/openapi/client"
)

// BindStale gives the flag --stale to a command that reads a member's own copy of the v2 keys, and returns it.
func (a *App) BindStale(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&a.Connection.AllowStale, "stale", false, "in v2, also read from a member that has been cut off from its quorum for more than 15 s")
	return cmd
}

// reviseStaleAdvice replaces the Go client's option in the text of err by the flag, if cmd has it.
func reviseStaleAdvice(cmd *cobra.Command, err error, text string) string {
	stale, ok := errors.AsType[*client.StaleError](err)
	if !ok {
		return text
	}
	revised := stale.Err.Error()
	if cmd.Flags().Lookup("stale") != nil {
		revised += "; to read old data, add --stale"
	}
	return strings.Replace(text, stale.Error(), revised, 1)
}
