package treefile

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"
)

// localLayouts has the layouts of TOML's times without an offset, by the name of the zone that the library gives them.
var localLayouts = map[string]string{
	"datetime-local": "2006-01-02T15:04:05.999999999", "date-local": time.DateOnly, "time-local": "15:04:05.999999999",
}

// decodeTOML reads TOML. Its values have types, so a number is stored as a program gets it: 1_000 as 1000.
func decodeTOML(text string) (map[string]value, error) {
	text = lineEnds.Replace(text)
	if err := CheckTOMLDepth(text); err != nil {
		return nil, err
	}
	var table map[string]any
	_, err := toml.Decode(text, &table)
	if at, ok := errors.AsType[toml.ParseError](err); ok {
		message := RedactTOML(at.Message) + pasteHint(text, at.Position.Line)
		if strings.HasPrefix(message, "invalid UTF-8") {
			message += "; " + encodingAdvice
		}
		return nil, errorAt(at.Position.Line, "not TOML: %s", message)
	}
	return tomlTable(table), err
}

// tomlInput matches the ways in which the library's messages quote a value. Its groups are the text to keep.
var tomlInput = regexp.MustCompile(`(?s),? but (?:got|found) .*|: ['"].*|^(Invalid \w+) ".*"|^(invalid escape in string|Escaped character) '.*'`)

// RedactTOML removes the value, which may be a password, from the message of a toml.ParseError.
func RedactTOML(message string) string {
	switch {
	case strings.HasPrefix(message, "expected value"):
		return "expected value; put text in quotes"
	case strings.Contains(message, " is out of "):
		return "a number is out of range; put it in quotes"
	}
	return tomlInput.ReplaceAllString(message, "$1$2")
}

// maxTOMLNesting is below maxNesting, because the library's memory grows with the square of a table's depth.
const maxTOMLNesting = 1000

// tomlText matches TOML's four kinds of strings, and its comments.
var tomlText = regexp.MustCompile(`(?s)"""(?:\\.|[^\\])*?"{3,5}|'{3}.*?'{3,5}|"(?:\\.|[^"\\])*"|'[^']*'|#[^\n]*`)

// CheckTOMLDepth rejects brackets and dotted names that nest too deeply. Call it before the library,
// which has no limit and would overflow the stack.
func CheckTOMLDepth(text string) error {
	text = tomlText.ReplaceAllStringFunc(text, func(s string) string { return strings.Repeat("\n", strings.Count(s, "\n")) })
	brackets, dots := 0, 0
	for i, c := range text {
		switch c {
		case '[', '{':
			brackets++
		case ']', '}':
			brackets--
		case '.':
			dots++
		case ',', '\n':
			dots = 0
		}
		if brackets+dots > maxTOMLNesting {
			return errorAt(1+strings.Count(text[:i], "\n"), "there are more than %d levels", maxTOMLNesting)
		}
	}
	return nil
}

func tomlTable(table map[string]any) map[string]value {
	entries := map[string]value{}
	for name, v := range table {
		entries[name] = tomlValue(v)
	}
	return entries
}

func tomlValue(v any) value {
	switch v := v.(type) {
	case map[string]any:
		return mappingOf(tomlTable(v))
	case []map[string]any:
		return tomlArray(v)
	case []any:
		return tomlArray(v)
	case time.Time:
		return value{Kind: scalar, Text: v.Format(cmp.Or(localLayouts[v.Location().String()], time.RFC3339Nano))}
	case float64:
		return value{Kind: scalar, Text: tomlFloat(v)}
	}
	return value{Kind: scalar, Text: fmt.Sprint(v)}
}

func tomlArray[T any](items []T) value {
	return value{Kind: list, Each: func(visit visitor) error {
		for _, item := range items {
			if err := visit("", tomlValue(item)); err != nil {
				return err
			}
		}
		return nil
	}}
}

// tomlFloat spells f so that TOML reads it as a float again. Only extreme numbers get an exponent.
func tomlFloat(f float64) string {
	switch size := math.Abs(f); {
	case math.IsNaN(f), size >= 1e21, 0 < size && size < 1e-6:
		return strings.ToLower(strings.TrimPrefix(fmt.Sprint(f), "+"))
	case f == math.Trunc(f):
		return strconv.FormatFloat(f, 'f', 1, 64)
	}
	return strconv.FormatFloat(f, 'f', -1, 64)
}
