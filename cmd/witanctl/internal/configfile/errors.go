package configfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"sort"
	"strings"

	"github.com/BurntSushi/toml"
	"go.yaml.in/yaml/v4"
)

// This file words the decoders' errors for users. The libraries name Go's types, and only their texts tell what failed.

var (
	yamlBadField = regexp.MustCompile(`(?s)^field (.*) (not found|already set) in type `)
	yamlBadType  = regexp.MustCompile(`(?s)^cannot construct .* into (.*)$`)
	tomlBadType  = regexp.MustCompile(`^toml: (line \d+)? ?\(last key "(.*)"\): (?:incompatible types: .* destination has type (.*)|type mismatch .*)$`)
	tomlEntry    = regexp.MustCompile(`(?m)^[ \t]*\[\[`)
)

// describeType returns what a user must write for one of Go's types, or for the TOML library's name for it.
func describeType(name string) string {
	name = strings.TrimPrefix(name, "*")
	switch {
	case name == "string":
		return "text"
	case strings.HasPrefix(name, "bool"):
		return "true or false"
	case strings.HasPrefix(name, "int"), strings.HasPrefix(name, "uint"):
		return "a whole number"
	case strings.HasPrefix(name, "[]"), name == "slice":
		return "a list"
	case strings.HasSuffix(name, "(TextUnmarshaler)"), strings.HasPrefix(name, "primitive"):
		return "a single value"
	}
	return "a map of names and values"
}

// explainYAML returns the first mistake in the fields. A syntax error stays as it is.
func explainYAML(source string, err error) error {
	all, ok := errors.AsType[*yaml.LoadErrors](err)
	if !ok || len(all.Errors) == 0 {
		return err
	}
	e := all.Errors[0]
	var field string
	for _, document := range yamlDocuments(source) {
		field = cmp.Or(field, yamlFieldAt(document, e.Mark, ""))
	}
	badField, badType := yamlBadField.FindStringSubmatch(e.Message), yamlBadType.FindStringSubmatch(e.Message)
	switch {
	case badField != nil && badField[2] == "not found":
		return fmt.Errorf("line %d: unknown field %.40q", e.Mark.Line, badField[1])
	case badField != nil:
		return fmt.Errorf("line %d: the field %.40q is given twice", e.Mark.Line, badField[1])
	case badType != nil:
		return fmt.Errorf("line %d: %s: expected %s", e.Mark.Line, cmp.Or(field, "the document"), describeType(badType[1]))
	case field != "":
		return fmt.Errorf("line %d: %s: %s", e.Mark.Line, field, e.Message)
	}
	return fmt.Errorf("line %d: %s", e.Mark.Line, e.Message)
}

// explainTOML returns the error of decoding source into a T, with the right line.
func explainTOML[T any](source string, err error) error {
	// In an array of tables, the library reports the line of the field in the last table. So cut the file after the
	// first table that fails.
	if _, syntax := toml.Decode(source, new(map[string]any)); syntax == nil {
		cuts := tomlEntry.FindAllStringIndex(source, -1)
		errorBefore := func(i int) error {
			_, err := DecodeTOML(source[:cuts[i][0]], new(T))
			return err
		}
		if i := sort.Search(len(cuts), func(i int) bool { return errorBefore(i) != nil }); i < len(cuts) {
			err = errorBefore(i)
		}
	}
	parts := tomlBadType.FindStringSubmatch(err.Error())
	if parts == nil {
		return err
	}
	return errors.New(strings.TrimPrefix(fmt.Sprintf("%s: %s: expected %s", parts[1], parts[2], describeType(parts[3])), ": "))
}

func unknownTOMLField(source string, key toml.Key) error {
	offset := tomlOffset(source, key[len(key)-1])
	if offset < 0 {
		return fmt.Errorf("%w %s", ErrUnknownField, key)
	}
	return fmt.Errorf("line %d: %w %s", lineAt(source, offset), ErrUnknownField, key)
}
