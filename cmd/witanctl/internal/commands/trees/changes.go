package trees

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"strings"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/undo"
)

// printChanges prints changes, each marked with +, - or ~.
func printChanges(ctx context.Context, app *cli.App, changes iter.Seq[undo.Step], style changeStyle) error {
	return cli.Interruptible(ctx, func() error { return writeChanges(app, changes, style) })
}

// changeStyle says how changes are printed. By default, only a terminal and JSON get the values, because other output
// ends up in the logs of pipelines.
type changeStyle struct {
	values bool   // print them anywhere
	plan   string // the ID for JSON, or ""
}

func (s *changeStyle) bind(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&s.values, "values", false, "show values even if the output is not a terminal")
}

// plannedChange is the JSON of a change.
type plannedChange struct {
	Old  json.RawMessage `json:"old,omitempty"`
	New  json.RawMessage `json:"new,omitempty"`
	Plan string          `json:"plan,omitempty"`
}

func writeChanges(app *cli.App, changes iter.Seq[undo.Step], style changeStyle) error {
	hideValues := !style.values && !cli.IsTerminal(app.Stdout)
	describe := func(n *treefile.Node) string {
		switch {
		case n.Dir:
			return cli.Printable(n.Key + "/")
		case hideValues:
			return cli.Printable(n.Key)
		}
		return cli.Printable(n.Key) + " = " + preview(app, n.Value)
	}
	out := bufio.NewWriter(app.Stdout)
	for c := range changes {
		switch {
		case app.JSON():
			if err := app.PrintJSON(plannedChange{Old: treefile.JSON(c.Old), New: treefile.JSON(c.New), Plan: style.plan}); err != nil {
				return err
			}
		case c.Old == nil:
			fmt.Fprintln(out, app.Paint(cli.Green, "+ "+describe(c.New)+ttlNote(c)))
		case c.New == nil:
			fmt.Fprintln(out, app.Paint(cli.Red, "- "+describe(c.Old)))
		case c.Old.Value == c.New.Value, hideValues:
			fmt.Fprintln(out, app.Paint(cli.Yellow, "~ "+describe(c.New)+ttlNote(c)))
		case isLongText(c.Old.Value + c.New.Value):
			fmt.Fprintln(out, app.Paint(cli.Yellow, "~ "+cli.Printable(c.Key())+ttlNote(c)))
			printLineDiff(app, out, c)
		default:
			fmt.Fprintln(out, app.Paint(cli.Yellow, "~ "+describe(c.Old)+" -> "+preview(app, c.New.Value)+ttlNote(c)))
		}
	}
	return out.Flush()
}

// preview makes the empty value visible.
func preview(app *cli.App, value string) string { return cmp.Or(app.Preview(value), `""`) }

func ttlNote(c undo.Step) string {
	switch {
	case c.New.Lease != 0:
		return fmt.Sprintf(" (ttl %d, lease %s)", c.New.TTL, treefile.FormatLease(c.New.Lease))
	case c.New.TTL > 0:
		return fmt.Sprintf(" (ttl %d)", c.New.TTL)
	case c.Old != nil && (c.Old.TTL > 0 || c.Old.Lease != 0):
		return " (no ttl)"
	}
	return ""
}

func isLongText(s string) bool {
	return isText(s) && (len(s) > 60 || strings.Count(s, "\n") > 2)
}

func isText(s string) bool { return utf8.ValidString(s) && !strings.Contains(s, "\x00") }

func printLineDiff(app *cli.App, out io.Writer, c undo.Step) {
	before, after := c.Old.Value, c.New.Value
	if !strings.HasSuffix(before, "\n") || !strings.HasSuffix(after, "\n") {
		before, after = before+"\n", after+"\n"
	}
	const headerLines = 3
	lines := strings.Split(string(diff.Diff("", []byte(before), "", []byte(after))), "\n")
	colors := map[byte]cli.Color{'+': cli.Green, '-': cli.Red}
	for _, line := range lines[headerLines : len(lines)-1] {
		text := line[:1] + cli.Printable(strings.ReplaceAll(line[1:], "\t", "    "))
		fmt.Fprintln(out, "    "+app.Paint(cmp.Or(colors[line[0]], cli.Faint), text))
	}
}
