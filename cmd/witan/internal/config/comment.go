package config

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// cleanValue removes a trailing comment and surrounding quotes from the value of a setting. Both
// come from environment files that were written as if a shell read them. what names the flag or
// variable in the warnings.
func cleanValue(what, setting, raw string) (value string, warnings []string) {
	value, comment := cutComment(raw, holdsPath(setting))
	if comment != "" {
		warnings = append(warnings, fmt.Sprintf("%s: %q is taken for a remark and cut off; its value is %q", what, comment, value))
	}
	if bare, quoted := cutQuotes(value); quoted {
		warnings = append(warnings, fmt.Sprintf("%s: the quotes around %s are taken off", what, value))
		value = bare
	}
	if strings.Contains(value, "#") {
		warnings = append(warnings, fmt.Sprintf("%s: %q has a # in it, which stays; if a remark begins there, remove it", what, value))
	}
	return value, warnings
}

// holdsPath reports whether a valid value of the setting can contain "//" or "#" inside a word.
// Names, numbers and URLs without a path cannot.
func holdsPath(setting string) bool {
	return strings.HasSuffix(setting, "-dir") || strings.HasSuffix(setting, "-file") ||
		setting == "discovery" || setting == "discovery-proxy"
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
	case last == ':' && marker == "//": // http://
		return false
	case len(text) > len(marker) && unicode.IsSpace(next):
		return true
	}
	return !path && (before != "" || marker == "#")
}

// cutQuotes removes a pair of quotes around the whole value. `docker run --env-file` keeps them.
func cutQuotes(value string) (bare string, quoted bool) {
	if len(value) < 2 || value[0] != value[len(value)-1] || value[0] != '"' && value[0] != '\'' {
		return value, false
	}
	return value[1 : len(value)-1], true
}
