package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"
)

// Format is the value of --output.
type Format string

// The output formats. A command treats one that it does not have as FormatSimple.
const (
	FormatSimple   Format = "simple"
	FormatExtended Format = "extended"
	FormatJSON     Format = "json"
	FormatTable    Format = "table" // the terminal's layout, also in a pipe
)

// String implements pflag.Value.
func (f *Format) String() string { return string(*f) }

// Type implements pflag.Value.
func (*Format) Type() string { return "format" }

// Set implements pflag.Value.
func (f *Format) Set(name string) error {
	switch Format(name) {
	case FormatSimple, FormatExtended, FormatJSON, FormatTable:
		*f = Format(name)
		return nil
	}
	return errors.New("the formats are simple, extended, json and table")
}

// JSON reports whether the user asked for JSON.
func (a *App) JSON() bool { return a.Output == FormatJSON }

// Simple reports whether a command of etcdctl v3 prints its default format.
func (a *App) Simple() bool { return a.Output == FormatSimple || a.Output == FormatExtended }

// Pretty reports whether standard output is laid out for a person.
func (a *App) Pretty() bool {
	return a.Output == FormatTable || !a.JSON() && IsTerminal(a.Stdout)
}

// PrintJSON writes v to standard output as one line of JSON.
func (a *App) PrintJSON(v any) error {
	line, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if IsTerminal(a.Stdout) {
		line = EscapeJSON(line)
	}
	_, err = a.Stdout.Write(append(line, '\n'))
	return err
}

// Result writes v if the user asked for JSON, and otherwise one line of text.
func (a *App) Result(v any, format string, args ...any) error {
	if a.JSON() {
		return a.PrintJSON(v)
	}
	return a.Printf("%s\n", fmt.Sprintf(format, args...))
}

// Warnf writes one line to standard error, on a terminal with control characters escaped.
func (a *App) Warnf(format string, args ...any) {
	fmt.Fprintln(a.Stderr, textFor(a.Stderr, oneLine(fmt.Sprintf(format, args...))))
}

func oneLine(s string) string { return strings.ReplaceAll(strings.TrimSpace(s), "\n", "; ") }

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// hasEscapes reports whether a stream understands ANSI escape sequences.
func hasEscapes(stream any) bool {
	return IsTerminal(stream) && os.Getenv("TERM") != "dumb" && enableEscapes(stream.(*os.File))
}

// Color is an ANSI text attribute.
type Color string

// The attributes in use.
const (
	Bold   Color = "1"
	Faint  Color = "2"
	Red    Color = "31"
	Green  Color = "32"
	Yellow Color = "33"
	Blue   Color = "34"
)

// Paint colors text if standard output is a terminal and NO_COLOR is not set.
func (a *App) Paint(color Color, text string) string {
	if os.Getenv("NO_COLOR") != "" || !hasEscapes(a.Stdout) {
		return text
	}
	return "\x1b[" + string(color) + "m" + text + "\x1b[0m"
}

// ClearScreen empties the terminal, if standard output is one.
func (a *App) ClearScreen() {
	if !a.JSON() && hasEscapes(a.Stdout) {
		fmt.Fprint(a.Stdout, "\x1b[H\x1b[2J")
	}
}

// Preview returns a value as one line. It is shortened for a person and
// complete in a pipe.
func (a *App) Preview(value string) string {
	const width = 60
	text := Printable(value)
	if !a.Pretty() || utf8.RuneCountInString(text) <= width {
		return text
	}
	return fmt.Sprintf("%.*s… (%d bytes)", width, text, len(value))
}

// Count returns "1 key" or "2 keys".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.Itoa(n) + " " + noun
}
