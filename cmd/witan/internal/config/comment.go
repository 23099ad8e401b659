package config

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/util/agefile"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// cleanValue removes a carriage return, a trailing comment and surrounding quotes from the value of
// a setting. They come from environment files that were saved on Windows, or written as if a shell
// read them. what names the flag or variable in the warnings.
func cleanValue(what string, spec flagSpec, raw string) (value string, warnings []string) {
	if _, isKeys := spec.field.(*PublicKeys); isKeys || agefile.HoldsPrivateKey(raw) { // a warning would quote it
		return strings.TrimRight(raw, "\r"), nil
	}
	value, comment := cutComment(cutCarriageReturn(raw, spec), spec.holdsPath())
	if comment != "" {
		warnings = append(warnings, fmt.Sprintf("%s: %q is taken for a comment and cut off; its value is %q", what, comment, MaskPassword(value)))
	}
	if bare, quoted := cutQuotes(value); quoted {
		warnings = append(warnings, fmt.Sprintf("%s: the quotes around %s are taken off", what, MaskPassword(value)))
		value = bare
	}
	if strings.Contains(value, "#") {
		warnings = append(warnings, fmt.Sprintf("%s: %q has a # in it, which stays; if a comment begins there, remove it", what, MaskPassword(value)))
	}
	return value, warnings
}

// cutCarriageReturn removes what a CRLF file leaves at the end of a value, unless a file has that
// name: a member would start without its data.
func cutCarriageReturn(value string, spec flagSpec) string {
	bare := strings.TrimRight(value, "\r")
	if bare == value || !spec.holdsPath() && spec.name != "name" {
		return bare
	}
	path := value
	if spec.name == "name" {
		path = defaultDataDir(value)
	}
	if _, err := os.Lstat(path); err == nil {
		return value
	}
	return bare
}

// commentMarkers start the comments in published examples of environment files.
var commentMarkers = []string{"//", "#"}

// cutComment splits a trailing comment from a value. There may be no space before it: systemd drops
// spaces after a closing quote, so `"new" // comment` arrives as `new// comment`.
func cutComment(value string, path bool) (rest, comment string) {
	for i := range value {
		marker := slices.IndexFunc(commentMarkers, func(s string) bool { return strings.HasPrefix(value[i:], s) })
		if marker >= 0 && beginsComment(value[:i], value[i:], commentMarkers[marker], path) {
			return strings.TrimSpace(value[:i]), value[i:]
		}
	}
	return value, ""
}

// beginsComment reports whether the marker at the start of text begins a comment.
func beginsComment(before, text, marker string, path bool) bool {
	last, _ := utf8.DecodeLastRuneInString(before)
	next, _ := utf8.DecodeRuneInString(text[len(marker):])
	switch {
	case before != "" && unicode.IsSpace(last):
		return true
	case marker == "//" && (last == ':' || strings.HasSuffix(before, ":/")): // http:// and unix:///
		return false
	case len(text) > len(marker) && unicode.IsSpace(next):
		return true
	case before == "":
		return marker == "#"
	}
	after := text[len(marker):]
	if start, ok := pathInList(before); ok && !path {
		before, path = start, true
		after, _, _ = strings.Cut(after, ",")
	}
	return !path || isCommentInPath(before, marker, after)
}

// pathInList returns the path at the end of a list whose last item is a socket's URL or NAME=/PATH.
func pathInList(list string) (path string, ok bool) {
	item := strings.TrimLeft(list[strings.LastIndexAny(list, ",=")+1:], ` "'`)
	if strings.HasPrefix(item, "/") && strings.HasSuffix(list, "="+item) {
		return item, true
	}
	_, path, _ = strings.Cut(item, ":")
	return strings.TrimPrefix(path, "//"), unixsocket.HasScheme(item)
}

// isCommentInPath decides for a marker in a path that has no space on either side. Both readings
// are possible, so the name that follows decides. A file that exists is never cut: a member would
// start without its data.
func isCommentInPath(before, marker, after string) bool {
	name, _, isParent := strings.Cut(after, "/")
	if _, err := os.Lstat(before + marker + name); err == nil {
		return false
	}
	if strings.ContainsFunc(name, func(r rune) bool { return unicode.IsSpace(r) || r > unicode.MaxASCII }) {
		return true // words of a sentence
	}
	first, _ := utf8.DecodeRuneInString(name)
	return marker == "#" && !isParent && !unicode.IsDigit(first) // not /disk#1 or /disk#a/etcd
}

// cutQuotes removes a pair of quotes around the whole value. `docker run --env-file` keeps them.
func cutQuotes(value string) (bare string, quoted bool) {
	if len(value) < 2 || value[0] != value[len(value)-1] || value[0] != '"' && value[0] != '\'' {
		return value, false
	}
	return value[1 : len(value)-1], true
}
