package recovery

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/internal/util/shell"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// changeTime is RFC 3339 with all digits, so that lines align and sort.
const changeTime = "2006-01-02T15:04:05.000000000Z07:00"

// changesCommand is what `witan changes` is asked to do.
type changesCommand struct {
	source                       archiveSource
	prefix, since, until, output string
	values                       bool
}

// Changes is `witan changes`.
func Changes() command.Command {
	return command.Command{
		Name:    "changes",
		Summary: "list the changes to keys in a backup archive",
		Usage:   []string{"ARCHIVE [PREFIX] [--since TIME] [--until TIME]"},
		Text: `Each line shows the time, API, index or revision, action and key of one change. For a v2
change, it also shows the user.

In v2, PREFIX selects a key or a directory, and the list includes removals of its parent
directories. In v3, PREFIX selects all keys that start with it.

The command needs enough disk space in $TMPDIR or /var/tmp for a copy of a member's data.`,
		Terms:       archiveHelp,
		Source:      true,
		MaxOperands: 1,
		Define:      defineChanges,
	}
}

func defineChanges(flags *flag.FlagSet) command.Run {
	var c changesCommand
	c.source.addFlags(flags)
	flags.StringVar(&c.since, "since", "", "list changes since this time, such as "+timefmt.Forms)
	flags.StringVar(&c.until, "until", "", "list changes up to this time, in the same formats as --since")
	flags.StringVar(&c.output, "output", "text", "output format: text, or json for one object per line; also -o")
	flags.StringVar(&c.output, "o", "text", "")
	flags.BoolVar(&c.values, "values", false, "also print the values")
	return func(ctx context.Context, call *command.Call) error {
		if call.Source == "" {
			return command.Usagef("changes needs an archive")
		}
		if c.output != "text" && c.output != "json" {
			return command.Usagef("--output: %q is neither text nor json", c.output)
		}
		c.source.from, c.prefix = call.Source, strings.Join(call.Operands, "")
		return c.run(ctx, call.Stdout, call.Stderr)
	}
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
				fmt.Fprintf(stderr, "the archive ends at %s\n", timefmt.Format(r.End(), r.Zone))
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
