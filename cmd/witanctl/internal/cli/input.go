package cli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/witan-kv/witan/internal/util/localpath"
)

// ReadInput reads a whole file of at most MaxInputBytes, or standard input if name is "-".
func (a *App) ReadInput(ctx context.Context, name string) ([]byte, error) {
	return ParseInput(ctx, a, name, func(in io.Reader) ([]byte, error) { return readAtMost(in, MaxInputBytes) })
}

// ParseInput calls parse with a file, or with standard input if name is "-". It returns early when ctx ends.
func ParseInput[T any](ctx context.Context, a *App, name string, parse func(io.Reader) (T, error)) (T, error) {
	if name == "-" && IsTerminal(a.Stdin) {
		a.Warnf("Reading from the terminal; end with %s.", endOfInput)
	}
	return interruptible(ctx, func() (none T, _ error) {
		if name == "-" {
			return parse(a.Stdin)
		}
		if err := localpath.Check(name); err != nil {
			return none, err
		}
		file, err := os.Open(name) //nolint:gosec // the user names the file
		if err != nil {
			return none, err
		}
		defer file.Close()
		return parse(file)
	})
}

// AskPassword reads a password from the terminal without echo. If standard
// input is not a terminal it reads one line from there, without a prompt.
func (a *App) AskPassword(ctx context.Context, prompt string) (string, error) {
	if !IsTerminal(a.Stdin) {
		return a.readLine(ctx)
	}
	fd := int(a.Stdin.(*os.File).Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return "", err
	}
	defer func() { _ = term.Restore(fd, state) }() // echo must come back after Ctrl-C too
	fmt.Fprint(a.Stderr, Escape(prompt))
	defer fmt.Fprintln(a.Stderr)
	password, err := interruptible(ctx, func() ([]byte, error) { return term.ReadPassword(fd) })
	return string(password), err
}

// AskNewPassword is AskPassword for one that is to be set. It reads a file on
// standard input as --password-file would.
func (a *App) AskNewPassword(ctx context.Context, prompt string) (string, error) {
	line, err := a.AskPassword(ctx, prompt)
	if err != nil {
		return "", err
	}
	if strings.HasPrefix(line, "\xfe\xff") && len(line)%2 == 1 {
		line = line[:len(line)-1] // the first byte of the newline in big-endian UTF-16
	}
	if text, err := DecodeText([]byte(line)); err == nil && !bytes.ContainsRune(text, utf8.RuneError) {
		line = string(text) // otherwise it is damaged, and rejected as it is
	}
	return strings.TrimSuffix(line, "\r"), nil
}

// Confirm asks a question that is answered with yes or no. Without a terminal
// the answer is yes.
func (a *App) Confirm(ctx context.Context, question string) bool {
	if !a.CanConfirm() {
		return true
	}
	fmt.Fprint(a.Stderr, Escape(question)+" [y/N] ")
	answer, _ := a.readLine(ctx)
	return strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
}

// CanConfirm reports whether Confirm has somebody to ask.
func (a *App) CanConfirm() bool { return IsTerminal(a.Stdin) && IsTerminal(a.Stderr) }

// readLine reads byte by byte, because a value may follow the line.
func (a *App) readLine(ctx context.Context) (string, error) {
	line, err := interruptible(ctx, func() (line []byte, err error) {
		for b := make([]byte, 1); ; line = append(line, b[0]) {
			if _, err := io.ReadFull(a.Stdin, b); err != nil || b[0] == '\n' {
				return line, err
			}
		}
	})
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.TrimSuffix(string(line), "\r"), err
}

// ReadLine returns the next whole line without its end. It returns early when ctx ends.
func ReadLine(ctx context.Context, in *bufio.Reader) (string, error) {
	line, err := interruptible(ctx, func() (string, error) { return in.ReadString('\n') })
	return strings.TrimRight(line, "\r\n"), err
}

// Interruptible returns when work does or when ctx ends. It is for work that cannot watch ctx, such
// as a write to a full pipe. The work is abandoned then; the process is about to exit.
func Interruptible(ctx context.Context, work func() error) error {
	_, err := interruptible(ctx, func() (struct{}, error) { return struct{}{}, work() })
	return err
}

func interruptible[T any](ctx context.Context, work func() (T, error)) (none T, _ error) {
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = work()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// TextReader is DecodeText for a stream.
func TextReader(in io.Reader) io.Reader {
	return transform.NewReader(in, unicode.BOMOverride(transform.Nop))
}

// DecodeText removes a byte order mark, and converts UTF-16 that has one to
// UTF-8. Editors and shells on Windows write both. Other data is unchanged.
func DecodeText(data []byte) ([]byte, error) {
	data, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	return data, err
}

// ReadTextFile reads a file that a person has written; see DecodeText.
func ReadTextFile(name string) (string, error) {
	data, err := ReadFile(name, MaxInputBytes)
	if err == nil {
		data, err = DecodeText(data)
	}
	return string(data), err
}
