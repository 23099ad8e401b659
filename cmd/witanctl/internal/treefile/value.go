package treefile

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// maxNesting bounds the recursion of the readers, as in encoding/json.
const maxNesting = 10_000

type kind int

const (
	null kind = iota
	scalar
	mapping
	list
)

// value is a JSON or YAML value that is being read. Whoever gets a mapping or a list must call its
// each once, or fail: that moves the stream on.
type value struct {
	kind kind
	text string // of a scalar, as it is spelled, so that a version 1.10 does not become 1.1
	line int
	each func(visitor) error // nil for null and a scalar
}

// visitor gets the entries of a mapping, or the items of a list without a name.
type visitor func(name string, v value) error

// syntax reads one document and calls visit with it. It fails if anything else follows.
type syntax func(visit func(value) error) error

func errorAt(line int, format string, args ...any) error {
	return atLine(line, fmt.Errorf(format, args...))
}

func atLine(line int, err error) error {
	if line == 0 {
		return err
	}
	return fmt.Errorf("line %d: %w", line, err)
}

// skip reads past v.
func (v value) skip() error {
	if v.each == nil {
		return nil
	}
	return v.each(func(_ string, item value) error { return item.skip() })
}

// items visits the items of a list. Null is an empty list.
func (v value) items(visit func(value) error) error {
	switch v.kind {
	case null:
		return nil
	case list:
		return v.each(func(_ string, item value) error { return visit(item) })
	}
	return errorAt(v.line, "expected a list")
}

// fields visits the entries of a mapping with a few fixed names, and rejects one that occurs twice.
// The names are passed in lower case, as Go programs ignore their case.
func (v value) fields(visit visitor) error {
	if v.kind != mapping {
		return errorAt(v.line, "expected a map")
	}
	var seen []string
	return v.each(func(name string, field value) error {
		lower := strings.ToLower(name)
		if slices.Contains(seen, lower) {
			return errorAt(field.line, "%q occurs twice", name)
		}
		if len(seen) == maxFields {
			return errorAt(field.line, "the map has too many fields")
		}
		seen = append(seen, lower)
		return visit(lower, field)
	})
}

// maxFields is more than any format has in one map.
const maxFields = 64

func (v value) unknown(name string) error { return errorAt(v.line, "unknown field %q", name) }

func (v value) asText(name string) (string, error) {
	if v.each != nil {
		return "", errorAt(v.line, "%q must be text", name)
	}
	return v.text, nil
}

func (v value) asBase64(name string) (string, error) {
	data, err := base64.StdEncoding.DecodeString(v.text)
	if err != nil || v.each != nil {
		return "", errorAt(v.line, "%q is not valid base64", name)
	}
	return string(data), nil
}

func (v value) asInt(name string) (int64, error) {
	number, err := strconv.ParseInt(v.text, 10, 64)
	if err != nil && v.kind != null {
		return 0, errorAt(v.line, "%q must be a whole number", name)
	}
	return number, nil
}

func (v value) asBool(name string) (bool, error) {
	switch text := strings.ToLower(v.text); {
	case text == "true", text == "yes", text == "on":
		return true, nil
	case text == "false", text == "no", text == "off", v.kind == null:
		return false, nil
	}
	return false, errorAt(v.line, "%q must be true or false", name)
}
