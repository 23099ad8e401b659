package render

import (
	"context"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/child"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// srcVariable passes the name of the rendered file to a check or a reload.
const srcVariable = "WITAN_SRC"

// srcPlaceholder stands for the rendered file in a command. The command is not
// a template, because it may contain one for another program.
var srcPlaceholder = regexp.MustCompile(`{{-?\s*\.src\s*-?}}`)

// withSrc fills in the placeholders of a shell command. A name that needs quotes
// comes from srcVariable, so the shell never reads it as code.
func withSrc(command, file string) string {
	if cli.ShellQuote(file) == file {
		return srcPlaceholder.ReplaceAllLiteralString(command, file)
	}
	const reference = "${" + srcVariable + "}"
	var out strings.Builder
	var quote rune // the one that is open
	for i, part := range srcPlaceholder.Split(command, -1) {
		if i > 0 {
			out.WriteString(map[rune]string{0: `"` + reference + `"`, '"': reference, '\'': `'"` + reference + `"'`}[quote])
		}
		out.WriteString(part)
		quote = openQuote(part, quote)
	}
	return out.String()
}

// openQuote returns the quote that is open after text, if open was before it.
func openQuote(text string, open rune) rune {
	escaped := false
	for _, r := range text {
		switch {
		case escaped:
			escaped = false
		case r == '\\' && open != '\'':
			escaped = true
		case r == open:
			open = 0
		case open == 0 && (r == '"' || r == '\''):
			open = r
		}
	}
	return open
}

// run runs a check or a reload, if there is one.
func (in *installer) run(ctx context.Context, command, file string) error {
	if command == "" {
		return nil
	}
	file, err := filepath.Abs(file)
	if err != nil {
		return err
	}
	return child.Shell(ctx, withSrc(command, file), in.timeout, in.app.Stderr, srcVariable+"="+file)
}
