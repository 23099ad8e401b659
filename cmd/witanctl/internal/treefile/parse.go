package treefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// Parse reads a dump or a plain document, each in JSON or YAML. In a plain
// document, maps and lists are directories and everything else is a value;
// its root is "/". The text is UTF-8, or UTF-16 with a byte order mark.
func Parse(data []byte) (*Tree, error) {
	data, err := cli.DecodeText(data)
	if err != nil || !utf8.Valid(data) {
		return nil, errors.New("not text in UTF-8 or UTF-16; for a backup use 'witanctl restore'")
	}
	decode := decodeYAML
	if json.Valid(data) {
		decode = decodeJSON
	}
	var doc document
	if err := decode(data, &doc); errors.Is(err, io.EOF) {
		return nil, errors.New("the input is empty")
	} else if err != nil {
		return nil, err
	}
	if strings.HasPrefix(doc.children["format"].value, dumpFormatPrefix) {
		var d dump
		if err := decode(data, &d); err != nil {
			return nil, err
		}
		return d.tree()
	}
	if doc.children == nil {
		return nil, errors.New("expected a dump, or a JSON or YAML map of keys to values")
	}
	t := New("/")
	return t, doc.addTo(t, "/")
}

func decodeJSON(data []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	return dec.Decode(v)
}

func decodeYAML(data []byte, v any) error {
	dec := yaml.NewDecoder(bytes.NewReader(data))
	dec.KnownFields(true)
	if err := dec.Decode(v); err != nil {
		return err
	}
	var more any
	if err := dec.Decode(&more); more != nil || err != nil && !errors.Is(err, io.EOF) {
		return errors.New("there is more than one document; load them one by one")
	}
	return nil
}

// document is a JSON or YAML value whose scalars keep their spelling, so that
// a version 1.10 does not become 1.1.
type document struct {
	value    string
	children map[string]document // nil for a scalar
}

// UnmarshalJSON implements json.Unmarshaler.
func (d *document) UnmarshalJSON(data []byte) error {
	switch data[0] {
	case '{':
		return json.Unmarshal(data, &d.children)
	case '[':
		return d.decodeList(func(v any) error { return json.Unmarshal(data, v) })
	case '"', 'n':
		return json.Unmarshal(data, &d.value)
	}
	d.value = string(data)
	return nil
}

// UnmarshalYAML decodes through the library's callback, which unlike
// yaml.Node.Decode keeps its limits on recursive and excessive aliases.
func (d *document) UnmarshalYAML(decode func(any) error) error {
	var shape any
	if err := decode(&shape); err != nil {
		return err
	}
	switch shape.(type) {
	case map[string]any, map[any]any:
		return decode(&d.children)
	case []any:
		return d.decodeList(decode)
	}
	return decode(&d.value)
}

func (d *document) decodeList(decode func(any) error) error {
	var items []*document
	err := decode(&items)
	d.children = make(map[string]document, len(items))
	for i, item := range items {
		if item == nil {
			item = &document{}
		}
		d.children[strconv.Itoa(i)] = *item
	}
	return err
}

func (d *document) addTo(t *Tree, key string) error {
	if err := t.add(Node{Key: key, Value: d.value, Dir: d.children != nil}); err != nil {
		return err
	}
	for name, child := range d.children {
		if Clean(name) == "/" || slices.Contains(strings.Split(name, "/"), "..") {
			return fmt.Errorf("%q in %q is not a valid name for a key", name, key)
		}
		if err := child.addTo(t, path.Join(key, name)); err != nil {
			return err
		}
	}
	return nil
}
