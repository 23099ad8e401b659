package coordinate

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

const (
	// pushedBytes is the size of values in a batch. However JSON escapes them, they fit the default of --max-batch-bytes.
	pushedBytes = 128 << 10
	// linger is how long the first line of a batch waits for more.
	linger = 200 * time.Millisecond
	// maxLineBytes is the most that --max-value-bytes can allow.
	maxLineBytes = 10 << 20
	// countTime is how long the lines are counted that a full queue has no room for. A pipe may never end.
	countTime = time.Second
)

var errNoValue = cli.Usagef("a value is required, as an argument or on standard input")

// pushLines adds the lines of the argument, if there is one, or else those of standard input as they arrive.
// It holds one batch at a time, so a slow cluster slows the writer of a pipe.
func pushLines(ctx context.Context, app *cli.App, q recipe.Queue, argument []string, delay time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	in := app.Stdin
	if len(argument) > 0 {
		warnOfFileName(app, argument[0])
		in = strings.NewReader(argument[0] + "\n")
	} else if cli.IsTerminal(in) {
		app.Warnf("Reading from the terminal; each line is a job.")
	}
	lines := &lineBatcher{lines: make(chan string)}
	go func() {
		defer close(lines.lines)
		lines.err = sendLines(ctx, in, lines.lines)
	}()
	for added := 0; ; {
		batch, err := lines.next(ctx, min(cmp.Or(q.MaxDepth, recipe.MaxBatch), recipe.MaxBatch))
		if batch != nil {
			err = push(ctx, app, q, batch, delay, lines.countRest)
		}
		if err != nil && cli.ExitCode(err) == cli.ExitOK { // those with a code, as for a full queue, are complete
			return fmt.Errorf("%w; jobs added before that: %d", err, added)
		}
		if err != nil || batch == nil {
			return err
		}
		added += len(batch)
	}
}

// warnOfFileName does not read or refuse the file: --lines "$(ls)" rightly adds its name, also if it is the only one.
func warnOfFileName(app *cli.App, value string) {
	if info, err := os.Stat(value); value == "-" || err == nil && !info.IsDir() {
		app.Warnf("The job is the text %q, not the lines of that file. To add those, cancel this job and use: --lines < FILE", value)
	}
}

// sendLines sends the lines of in that are not empty.
func sendLines(ctx context.Context, in io.Reader, lines chan<- string) error {
	buffered := bufio.NewReader(in)
	first, err := buffered.Peek(1)
	if errors.Is(err, io.EOF) {
		return errNoValue
	} else if err != nil {
		return err
	}
	if in = buffered; first[0] >= 0xef { // only then: the search for a byte order mark would hold back a short first line
		in = cli.TextReader(in)
	}
	scanner := bufio.NewScanner(in)
	scanner.Buffer(nil, maxLineBytes+1)
	scanner.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if end := bytes.IndexAny(data, "\r\n"); end >= 0 {
			return end + 1, data[:end], nil
		}
		return bufio.ScanLines(data, atEOF && scanner.Err() == nil) // half a line before an error is no job
	})
	for scanner.Scan() {
		if len(scanner.Bytes()) == 0 {
			continue
		}
		select {
		case lines <- scanner.Text():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if errors.Is(scanner.Err(), bufio.ErrTooLong) {
		return fmt.Errorf("a line has more than %d MiB, which is too large for a job", maxLineBytes>>20)
	}
	return scanner.Err()
}

// lineBatcher groups the lines that another goroutine reads.
type lineBatcher struct {
	lines chan string
	err   error  // why the input has ended; valid once lines is closed
	held  string // a line that did not fit the last batch
}

// next returns a batch of at most limit lines, or nil at the end.
func (b *lineBatcher) next(ctx context.Context, limit int) (batch []string, _ error) {
	var due <-chan time.Time
	for size := 0; len(batch) < limit; {
		if b.held == "" {
			select {
			case b.held = <-b.lines:
			case <-due:
				return batch, nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		switch size += len(b.held); {
		case b.held == "" && batch == nil:
			return nil, b.err
		case batch == nil:
			due = time.After(linger)
		case b.held == "", size > pushedBytes:
			return batch, nil
		}
		batch, b.held = append(batch, b.held), ""
	}
	return batch, nil
}

// countRest returns n plus the number of lines that are left.
func (b *lineBatcher) countRest(n int) string {
	if b.held != "" {
		n++
	}
	for patience := time.After(countTime); ; n++ {
		select {
		case _, more := <-b.lines:
			if !more {
				return strconv.Itoa(n)
			}
		case <-patience:
			return fmt.Sprint("at least ", n)
		}
	}
}
