package recovery

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/internal/util/agefile"
)

// replayCommand is what `witan replay` is asked to do.
type replayCommand struct {
	source                     archiveSource
	moment                     momentFlags
	to                         string
	recipients, recipientFiles []string
}

// Replay is `witan replay`.
func Replay() command.Command {
	return command.Command{
		Name:    "replay",
		Summary: "create a point-in-time backup from a backup archive",
		Usage:   []string{"ARCHIVE --at TIME --to FILE"},
		Text: `Write the cluster's state at TIME to the backup FILE. You can then use witanctl restore to
copy keys from FILE into the running cluster.

The disk that holds FILE needs free space for both the backup and a copy of a member's data.`,
		Terms:  archiveHelp,
		Source: true,
		Define: defineReplay,
	}
}

func defineReplay(flags *flag.FlagSet) command.Run {
	var c replayCommand
	c.source.addFlags(flags)
	c.moment.addFlags(flags)
	flags.StringVar(&c.to, "to", "", "file to create; it appears under this name only when it is complete")
	flags.Func("recipient", "encrypt FILE to this age or SSH public key; may be repeated", appendTo(&c.recipients))
	flags.Func("recipients-file", "encrypt FILE to the public keys in this file; may be repeated", appendTo(&c.recipientFiles))
	return func(ctx context.Context, call *command.Call) error {
		if c.source.from = call.Source; call.Source == "" || c.to == "" || !c.moment.given() {
			return command.Usagef("replay needs an archive, --at or --before, and --to")
		}
		return c.run(ctx, call.Stdout, call.Stderr)
	}
}

func (c *replayCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	at, err := c.moment.parse(time.Now())
	if err != nil {
		return err
	}
	recipients, err := agefile.ReadRecipients(c.recipients, c.recipientFiles)
	if err != nil {
		return err
	}
	if err := recipients.CheckName(c.to, "add --recipient or --recipients-file"); err != nil {
		return err
	}
	err = writeNewFile(c.to, "a replayed backup", func(f *os.File) error {
		return recipients.Encrypt(f, func(w io.Writer) error {
			got, err := c.source.replay(ctx, at, filepath.Dir(c.to), w, stdout, stderr)
			if err == nil {
				fmt.Fprintf(stdout, "v2 index: %d, v3 revision: %d\n", got.Index, got.Revision)
			}
			return err
		})
	})
	if err != nil {
		return err
	}
	if len(recipients) == 0 && len(c.source.identityFiles) > 0 {
		command.Warn(stderr, c.to+" is not encrypted; --recipient or --recipients-file would encrypt it")
	}
	fmt.Fprintf(stdout, "%s is a backup of that moment\n", c.to)
	return nil
}
