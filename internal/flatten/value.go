// Package flatten reads documents of nested maps and lists as a stream, and names the key of each value in them.
// "witanctl load" and PUT /v2/settings share it, so that a document gives the same keys either way. Only JSON is
// here, which keeps the parsers of the other formats out of the server.
package flatten

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// MaxNesting bounds the recursion of the readers, as in encoding/json.
const MaxNesting = 10_000

// Kind is the type of a Value.
type Kind int

// The kinds of value.
const (
	Null Kind = iota
	Scalar
	Mapping
	List
)

// Value is a JSON or YAML value that is being read. Whoever gets a mapping or a list must call its
// Each once, or fail: that moves the stream on.
type Value struct {
	Kind Kind
	Text string // of a scalar, as it is spelled, so that a version 1.10 does not become 1.1
	Line int
	// Blank marks a Null that is not spelled out, as in YAML's "name:".
	Blank bool
	Each  func(Visitor) error // nil for null and a scalar
}

// Visitor gets the entries of a mapping, or the items of a list without a name.
type Visitor func(name string, v Value) error

// Syntax reads one document and calls visit with it. It fails if anything else follows.
type Syntax func(visit func(Value) error) error

// ErrorAt is AtLine for a new error.
func ErrorAt(line int, format string, args ...any) error {
	return AtLine(line, fmt.Errorf(format, args...))
}

// AtLine adds the number of a line to an error, unless it is 0.
func AtLine(line int, err error) error {
	if line == 0 {
		return err
	}
	return fmt.Errorf("line %d: %w", line, err)
}

// Skip reads past v.
func (v Value) Skip() error {
	if v.Each == nil {
		return nil
	}
	return v.Each(func(_ string, item Value) error { return item.Skip() })
}

// Items visits the items of a list. Null is an empty list.
func (v Value) Items(visit func(Value) error) error {
	switch v.Kind {
	case Null:
		return nil
	case List:
		return v.Each(func(_ string, item Value) error { return visit(item) })
	}
	return ErrorAt(v.Line, "expected a list")
}

// Fields visits the entries of a mapping with a few fixed names, and rejects one that occurs twice.
// The names are passed in lower case, as Go programs ignore their case.
func (v Value) Fields(visit Visitor) error {
	if v.Kind != Mapping {
		return ErrorAt(v.Line, "expected a map")
	}
	var seen []string
	return v.Each(func(name string, field Value) error {
		lower := strings.ToLower(name)
		if slices.Contains(seen, lower) {
			return ErrorAt(field.Line, "%q occurs twice", name)
		}
		if len(seen) == maxFields {
			return ErrorAt(field.Line, "the map has too many fields")
		}
		seen = append(seen, lower)
		return visit(lower, field)
	})
}

// maxFields is more than any format has in one map.
const maxFields = 64

// Unknown returns the error for a field that the format does not have.
func (v Value) Unknown(name string) error { return ErrorAt(v.Line, "unknown field %q", name) }

// AsText returns a scalar. name is that of its field, for the error.
func (v Value) AsText(name string) (string, error) {
	if v.Each != nil {
		return "", ErrorAt(v.Line, "%q must be text", name)
	}
	return v.Text, nil
}

// AsBase64 is AsText for bytes in base64.
func (v Value) AsBase64(name string) (string, error) {
	data, err := base64.StdEncoding.DecodeString(v.Text)
	if err != nil || v.Each != nil {
		return "", ErrorAt(v.Line, "%q is not valid base64", name)
	}
	return string(data), nil
}

// AsInt is AsText for a whole number.
func (v Value) AsInt(name string) (int64, error) {
	number, err := strconv.ParseInt(v.Text, 10, 64)
	if err != nil && v.Kind != Null {
		return 0, ErrorAt(v.Line, "%q must be a whole number", name)
	}
	return number, nil
}

// AsBool is AsText for a boolean.
func (v Value) AsBool(name string) (bool, error) {
	switch text := strings.ToLower(v.Text); {
	case text == "true", text == "yes", text == "on":
		return true, nil
	case text == "false", text == "no", text == "off", v.Kind == Null:
		return false, nil
	}
	return false, ErrorAt(v.Line, "%q must be true or false", name)
}
