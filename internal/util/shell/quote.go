// Package shell quotes the arguments of commands that messages suggest.
package shell

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// bare matches a word that needs no quotes. zsh expands one that begins with "=".
var bare = regexp.MustCompile(`^[\w%+,./:@-][\w%+,./:=@-]*$`)

// Quote returns s as one word of a shell command, on one line and without
// control characters. Those need $'…', which bash, zsh, ksh and POSIX.1-2024 have.
func Quote(s string) string {
	if bare.MatchString(s) {
		return s
	}
	if utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	word := []byte("$'")
	for _, b := range []byte(s) {
		// With the quote in octal, a shell that lacks $'…' still reads one word and runs nothing of it.
		if b < ' ' || b > '~' || b == '\'' || b == '\\' || b == '!' {
			word = fmt.Appendf(word, `\%03o`, b)
		} else {
			word = append(word, b)
		}
	}
	return string(word) + "'"
}
