// Package configfile decodes the files that commands take with --config. They are YAML, JSON or TOML, and an unknown
// or repeated field is an error.
package configfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"

	"github.com/BurntSushi/toml"
	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// ErrUnknownField matches the error about a field of TOML that the type lacks.
var ErrUnknownField = errors.New("unknown field")

// Decode returns the documents of a file, of which only YAML can have several. extension is in lower case.
func Decode[T any](source, extension string) (documents []T, _ error) {
	switch extension {
	case ".toml":
		if err := treefile.CheckTOMLDepth(source); err != nil { // explainTOML parses the file too
			return nil, err
		}
		var document T
		unknown, err := DecodeTOML(source, &document)
		if err != nil {
			return nil, explainTOML[T](source, err)
		}
		if len(unknown) > 0 {
			return nil, unknownTOMLField(source, unknown[0])
		}
		return []T{document}, nil
	case ".json": // YAML would take a comment for a part of the next value
		if e, invalid := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(source), new(any))); invalid {
			return nil, fmt.Errorf("line %d: %w", 1+strings.Count(source[:max(e.Offset-1, 0)], "\n"), e)
		}
	}
	source = asYAML(source, extension)
	decoder := yaml.NewDecoder(strings.NewReader(source))
	decoder.KnownFields(true)
	for {
		var document T
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return documents, nil
		} else if err != nil {
			return nil, explainYAML(source, err)
		}
		documents = append(documents, document)
	}
}

func asYAML(source, extension string) string {
	if extension != ".json" {
		return source
	}
	return strings.ReplaceAll(source, "\n\t", "\n ") // YAML allows no tab at the start of a line
}

// DecodeTOML returns the fields that into does not have.
func DecodeTOML(source string, into any) (unknown []toml.Key, _ error) {
	if err := treefile.CheckTOMLDepth(source); err != nil {
		return nil, err
	}
	meta, err := toml.Decode(source, into)
	if at, ok := errors.AsType[toml.ParseError](err); ok {
		at.Message = treefile.RedactTOML(at.Message)
		return nil, at
	}
	if err != nil {
		return nil, err
	}
	// The decoder matches fields in any case, and would keep one of the two at random.
	spelling := make(map[string]string)
	for _, key := range meta.Keys() {
		if meta.Type(key...) == "ArrayHash" {
			maps.DeleteFunc(spelling, func(_, other string) bool { return strings.HasPrefix(other, key.String()+".") })
		}
		name := key.String()
		if other, seen := spelling[strings.ToLower(name)]; seen && other != name {
			return nil, fmt.Errorf("%s and %s are the same field; remove one", other, name)
		}
		spelling[strings.ToLower(name)] = name
	}
	return meta.Undecoded(), nil
}
