package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/agefile"
	"github.com/witan-kv/witan/internal/moment"
)

const replayHelp = `witan replay writes an ordinary backup of the cluster as it was at a moment.
It reads the archive of a member with --backup-continuous.

usage: witan replay --from ARCHIVE --at TIME --to FILE

  --from              the member's --backup-dir, or its s3://BUCKET/PREFIX[?endpoint=URL]
  --at                latest, or a time such as ` + moment.Forms + `
  --before            in place of --at: just before a time that witan changes has printed
  --to                the backup; it must not exist, and gets its name when it is complete
  --founding          which history to take if the archive has several; witan verify lists them
  --identity          a file with the private key for an archive that is encrypted with age; may be repeated
  --recipient         a public key of age or SSH to which FILE is encrypted; may be repeated
  --recipients-file   a file of such keys; may be repeated

The disk of FILE needs room for a member's data beside the backup.
"witanctl restore FILE DIR" then puts one directory back into the running cluster.
`

// replayCommand is what `witan replay` is asked to do.
type replayCommand struct {
	source                     archiveSource
	moment                     momentFlags
	to                         string
	recipients, recipientFiles []string
}

// runReplay is `witan replay`.
func runReplay(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var c replayCommand
	flags := flag.NewFlagSet("replay", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	c.source.addFlags(flags)
	c.moment.addFlags(flags)
	flags.StringVar(&c.to, "to", "", "")
	flags.Func("recipient", "", appendTo(&c.recipients))
	flags.Func("recipients-file", "", appendTo(&c.recipientFiles))
	err := flags.Parse(args)
	switch {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(stdout, replayHelp)
		return exitOK
	case err != nil:
		err = &config.UsageError{Err: err}
	case c.source.from == "" || c.to == "" || !c.moment.given() || flags.NArg() > 0:
		err = &config.UsageError{Err: errors.New("write witan replay --from ARCHIVE --at TIME --to FILE, with quotes around a time that has a space")}
	default:
		err = c.run(ctx, stdout, stderr)
	}
	if err != nil {
		return reportError(stderr, err)
	}
	return exitOK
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
	if len(recipients) == 0 && (len(c.source.identityFiles) > 0 || filepath.Ext(c.to) == agefile.Suffix) {
		printWarnings(stderr, []string{c.to + " is not encrypted; --recipient or --recipients-file would encrypt it"})
	}
	fmt.Fprintf(stdout, "%s is a backup of that moment\n", c.to)
	return nil
}
