package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/archive"
	"github.com/witan-kv/witan/internal/moment"
	"github.com/witan-kv/witan/internal/shell"
)

const changesHelp = `witan changes lists the changes of keys in the archive of a member with
--backup-continuous: time, API, index or revision, action, key, and v2's user.

usage: witan changes --from ARCHIVE [--since TIME] [--until TIME] [PREFIX]

  --from       the member's --backup-dir, or its s3://BUCKET/PREFIX[?endpoint=URL]
  --since      a time such as ` + moment.Forms + ` (default: the archive's start)
  --until      likewise (default: its end)
  --values     also print the values that were written
  --output     text, or json for an object on each line; also -o
  --founding   which history to take if the archive has several; witan verify lists them
  --identity   a file with the private key for an archive that is encrypted with age; may be repeated

In v2 PREFIX is a key or directory, and the removal of a directory above it counts.
In v3 it is the beginning of keys. For the state just before a change, give its
time to witan replay --before. $TMPDIR or /var/tmp needs room for a member's data.
`

// changeTime is RFC 3339 with all digits, so that lines align and sort.
const changeTime = "2006-01-02T15:04:05.000000000Z07:00"

// changesCommand is what `witan changes` is asked to do.
type changesCommand struct {
	source                       archiveSource
	prefix, since, until, output string
	values                       bool
}

// runChanges is `witan changes`.
func runChanges(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var c changesCommand
	flags := flag.NewFlagSet("changes", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	c.source.addFlags(flags)
	flags.StringVar(&c.since, "since", "", "")
	flags.StringVar(&c.until, "until", "", "")
	flags.StringVar(&c.output, "output", "text", "")
	flags.StringVar(&c.output, "o", "text", "")
	flags.BoolVar(&c.values, "values", false, "")
	err := flags.Parse(args)
	if err == nil && flags.NArg() > 0 { // flags may follow the prefix
		c.prefix = flags.Arg(0)
		err = flags.Parse(flags.Args()[1:])
	}
	switch {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(stdout, changesHelp)
		return exitOK
	case err != nil:
		err = &config.UsageError{Err: err}
	case c.source.from == "" || flags.NArg() > 0:
		err = &config.UsageError{Err: errors.New("write witan changes --from ARCHIVE [--since TIME] [--until TIME] [PREFIX]")}
	case c.output != "text" && c.output != "json":
		err = &config.UsageError{Err: fmt.Errorf("--output: %q is neither text nor json", c.output)}
	default:
		err = c.run(ctx, stdout, stderr)
	}
	if err != nil {
		return reportError(stderr, err)
	}
	return exitOK
}

func (c *changesCommand) span(now time.Time) (s archive.Span, err error) {
	s.To = archive.Latest
	if c.since != "" {
		s.From, err = parseMoment("since", c.since, now)
	}
	if c.until != "" && c.until != "latest" && err == nil {
		s.To, err = parseMoment("until", c.until, now)
	}
	if err == nil && s.From.After(s.To) {
		err = errors.New("--since is after --until")
	}
	return s, err
}

func (c *changesCommand) run(ctx context.Context, stdout, stderr io.Writer) error {
	within, err := c.span(time.Now())
	if err != nil {
		return err
	}
	if c.since != "" {
		c.source.zone = within.From.Location()
	} else if !within.To.Equal(archive.Latest) {
		c.source.zone = within.To.Location()
	}
	// With `| head`, SIGPIPE would end the process before it has removed its stores.
	pipeClosed := make(chan os.Signal, 1)
	signal.Notify(pipeClosed, syscall.SIGPIPE)
	defer signal.Stop(pipeClosed)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	err = c.source.read(ctx, scratchDir(), stderr, func(ctx context.Context, r *archive.Reader) error {
		defer func() { // a change of the last seconds may not be saved yet
			if within.To.After(r.End()) && ctx.Err() == nil {
				fmt.Fprintf(stderr, "the archive ends at %s\n", moment.Format(r.End(), r.Zone))
			}
		}()
		return r.Changes(ctx, within, c.prefix, func(change archive.Change) {
			if err := c.print(stdout, &change); err != nil {
				cancel(err)
			}
		})
	})
	if cause := context.Cause(ctx); errors.Is(cause, syscall.EPIPE) {
		return nil
	} else if cause != nil {
		return cause
	}
	return err
}

// changeLine is a change in JSON. A key or value that is not UTF-8 is given in base64 too.
type changeLine struct {
	Time        string  `json:"time"`
	API         string  `json:"api"`
	Index       uint64  `json:"index"`
	Action      string  `json:"action"`
	Key         string  `json:"key"`
	KeyBase64   []byte  `json:"keyBase64,omitempty"`
	Dir         bool    `json:"dir,omitempty"`
	User        string  `json:"user,omitempty"`
	Value       *string `json:"value,omitempty"`
	ValueBase64 []byte  `json:"valueBase64,omitempty"`
}

func (c *changesCommand) print(w io.Writer, change *archive.Change) error {
	line := changeLine{
		Time: change.Time.Local().Format(changeTime), API: "v2", Index: change.Index, Action: change.Action,
		Key: change.Key, KeyBase64: unlessUTF8(change.Key), Dir: change.Dir, User: change.User,
	}
	if change.V3 {
		line.API = "v3"
	}
	if c.values && change.Value != nil {
		line.Value, line.ValueBase64 = change.Value, unlessUTF8(*change.Value)
	}
	if c.output == "json" {
		return json.NewEncoder(w).Encode(line)
	}
	text := shell.Printable(line.Key)
	if line.Dir {
		text += "/"
	}
	if line.User != "" {
		text += "  by " + shell.Printable(line.User)
	}
	if line.Value != nil {
		text += fmt.Sprintf("  = %q", *line.Value)
	}
	_, err := fmt.Fprintf(w, "%s  %s  %6d  %-6s  %s\n", line.Time, line.API, line.Index, line.Action, text)
	return err
}

func unlessUTF8(s string) []byte {
	if utf8.ValidString(s) {
		return nil
	}
	return []byte(s)
}
