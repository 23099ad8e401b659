package cli

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/util/shell"
)

// ShellQuote returns s as one word of a shell command. Every key, name or path
// in a command that a message suggests passes through it. Put such a command at
// the end of the message, without quotes around it.
func ShellQuote(s string) string { return shell.Quote(s) }

// Printable is shell.Printable: s, quoted if it could break a line or command a terminal.
func Printable(s string) string { return shell.Printable(s) }

// Name returns a key or a name for standard output: Printable on a terminal, and exact in a pipe.
func (a *App) Name(s string) string {
	if Printable(s) != s && IsTerminal(a.Stdout) {
		return Printable(s)
	}
	return s
}

// Text returns text for standard output: Escaped on a terminal, and exact in a pipe.
func (a *App) Text(text string) string { return textFor(a.Stdout, text) }

// Printf writes to standard output through Text. It is not for results of Paint.
func (a *App) Printf(format string, args ...any) error {
	_, err := io.WriteString(a.Stdout, a.Text(fmt.Sprintf(format, args...)))
	return err
}

func textFor(stream io.Writer, text string) string {
	if IsTerminal(stream) {
		return Escape(text)
	}
	return text
}

// isControl reports whether a terminal takes r for a command, or reorders text by it.
func isControl(r rune) bool {
	return r != '\n' && r != '\t' && unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.Is(unicode.Bidi_Control, r)
}

// Escape returns text with control characters and invalid UTF-8 spelled as in
// Go, such as \x1b. Tabs and line ends stay.
func Escape(text string) string {
	var out strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if isControl(r) && !strings.HasPrefix(text, "\r\n") || r == utf8.RuneError && size == 1 {
			out.WriteString(strings.Trim(strconv.Quote(text[:size]), `"`))
		} else {
			out.WriteString(text[:size])
		}
		text = text[size:]
	}
	return out.String()
}

// EscapeJSON escapes the control characters that encoding/json leaves in
// strings, such as U+009B, which starts a control sequence. The meaning stays.
func EscapeJSON(compact []byte) []byte {
	var out []byte
	copied := 0
	for i, r := range string(compact) {
		if r >= unicode.MaxASCII && isControl(r) {
			out = fmt.Appendf(append(out, compact[copied:i]...), `\u%04x`, r)
			copied = i + utf8.RuneLen(r)
		}
	}
	if out == nil {
		return compact
	}
	return append(out, compact[copied:]...)
}
