package mirror

import (
	"context"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// comparison is the result of reading both sides.
type comparison struct {
	index uint64       // of the source
	noun  string       // what size counts
	size  int          // of the source
	count int          // of the differences
	diffs []difference // the first of them, with the destination's keys
}

// reportComparison prints the differences. It fails if there are any.
func (j *job) reportComparison(c comparison) (err error) {
	j.progress.Clear()
	if j.app.JSON() || c.count == 0 {
		diffs := make([]difference, len(c.diffs))
		for i, d := range c.diffs {
			if diffs[i] = d; !utf8.ValidString(d.Key) { // JSON has no such strings
				diffs[i].Key = cli.Printable(d.Key)
			}
		}
		err = j.app.Result(map[string]any{j.unit(): c.index, c.noun + "s": c.size, "differences": diffs},
			"Both sides are equal at source %s %d: %s.", j.unit(), c.index, cli.Count(c.size, c.noun))
	} else {
		table := j.app.Table("DIFFERENCE", "KEY")
		for _, d := range c.diffs {
			table.Row(d.Kind, cli.Printable(d.Key))
		}
		err = table.Flush()
	}
	if err != nil || c.count == 0 {
		return err
	}
	if len(c.diffs) < c.count {
		j.warnf("Only the first %d differences are listed.", len(c.diffs))
	}
	return cli.Failf(cli.ExitFailure, "%s at source %s %d", cli.Count(c.count, "difference"), j.unit(), c.index)
}

func (j *job) reportCopied(content string, writes int) error {
	return j.report("copied", "Copied source %s %d: %s, %s.", j.unit(), j.state.Index, content, cli.Count(writes, "write"))
}

func (j *job) reportResumed() error {
	return j.report("resumed", "Resumed after source %s %d.", j.unit(), j.state.Index)
}

// reportSafe records that both sides are equal at an index of the source.
func (j *job) reportSafe(ctx context.Context, index uint64, content string) error {
	if err := j.saveState(ctx, index); err != nil {
		return err
	}
	j.safe = true
	return j.report("safe", "Safe to switch at source %s %d, if the writers are stopped: both sides have the same %s.", j.unit(), index, content)
}

func (j *job) warnNotSafe(index uint64, count int, example difference) {
	j.warnf("Not safe to switch: %s at source %s %d, such as %q (%s).", cli.Count(count, "difference"), j.unit(), index, example.Key, example.Kind)
}

// report prints a step of the copy to standard output.
func (j *job) report(status, format string, args ...any) error {
	if j.silent {
		return nil
	}
	j.progress.Clear()
	return j.app.Result(map[string]any{"status": status, j.unit(): j.state.Index}, format, args...)
}

func (j *job) warnf(format string, args ...any) {
	j.progress.Clear()
	j.app.Warnf(format, args...)
}

// warnOncef prints only the first warning of each format.
func (j *job) warnOncef(format string, args ...any) {
	if _, warned := j.warned.LoadOrStore(format, true); !warned {
		j.warnf(format, args...)
	}
}
