package config

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// cleanValue takes off what files of variables leave around a value of the
// named setting: a remark behind it, and quotes that nothing on the way has
// read. what names the setting for the notes about it.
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

// holdsPath reports whether a setting may have two slashes or a # in the
// middle of a word. Names, numbers and URLs without a path may not.
func holdsPath(setting string) bool {
	return strings.HasSuffix(setting, "-dir") || strings.HasSuffix(setting, "-file") ||
		setting == "discovery" || setting == "discovery-proxy"
}

// commentMarkers begin remarks in published files of variables.
var commentMarkers = []string{"//", "#"}

// cutComment takes the remark off a value. It goes by what reaches a process
// and not by how the file looks: systemd drops the blanks between a closing
// quote and what follows, so that "new"  // remark arrives as new// remark.
func cutComment(value string, path bool) (rest, comment string) {
	for i := range value {
		sign := slices.IndexFunc(commentMarkers, func(s string) bool { return strings.HasPrefix(value[i:], s) })
		if sign >= 0 && beginsComment(value[:i], value[i:], commentMarkers[sign], path) {
			return strings.TrimSpace(value[:i]), value[i:]
		}
	}
	return value, ""
}

// beginsComment reports whether the sign at the start of text begins a remark.
func beginsComment(before, text, sign string, path bool) bool {
	last, _ := utf8.DecodeLastRuneInString(before)
	next, _ := utf8.DecodeRuneInString(text[len(sign):])
	switch {
	case before != "" && unicode.IsSpace(last):
		return true
	case last == ':' && sign == "//": // http://
		return false
	case len(text) > len(sign) && unicode.IsSpace(next):
		return true
	}
	return !path && (before != "" || sign == "#")
}

// cutQuotes takes off a pair of quotes around the whole value, which
// `docker run --env-file` passes on.
func cutQuotes(value string) (bare string, quoted bool) {
	if len(value) < 2 || value[0] != value[len(value)-1] || value[0] != '"' && value[0] != '\'' {
		return value, false
	}
	return value[1 : len(value)-1], true
}
