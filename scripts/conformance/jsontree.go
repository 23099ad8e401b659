package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
)

// tree is a parsed compact JSON value. It keeps the order of fields, the spelling of numbers and
// the escapes in strings, so equal values mean equal bytes.
type tree struct {
	kind   byte   // '{', '[', '"', or 'v' for numbers, true, false and null
	raw    string // source text of a scalar, including quotes
	fields []field
	items  []tree
}

type field struct {
	name  string
	value tree
}

var errNotCompact = errors.New("not compact JSON")

// compact removes the spaces that protojson adds at random. It returns other text as it is.
func compact(text string) string {
	var b bytes.Buffer
	if json.Compact(&b, []byte(text)) != nil {
		return text
	}
	return b.String()
}

// parseTree parses one compact JSON value that takes up all of s.
func parseTree(s string) (tree, error) {
	var b bytes.Buffer
	if json.Compact(&b, []byte(s)) != nil || b.Len() != len(s) {
		return tree{}, errNotCompact
	}
	t, _ := cutValue(s)
	return t, nil
}

// cutValue parses the value at the start of s, which must be valid and compact.
func cutValue(s string) (t tree, rest string) {
	switch t.kind = s[0]; t.kind {
	case '{', '[':
		for s = s[1:]; s[0] != '}' && s[0] != ']'; s = strings.TrimPrefix(s, ",") {
			var first, value tree
			if first, s = cutValue(s); t.kind == '[' {
				t.items = append(t.items, first)
				continue
			}
			value, s = cutValue(s[1:]) // after the colon
			t.fields = append(t.fields, field{name: first.raw[1 : len(first.raw)-1], value: value})
		}
		return t, s[1:]
	case '"':
		end := 1
		for ; s[end] != '"'; end++ {
			if s[end] == '\\' {
				end++
			}
		}
		return tree{kind: '"', raw: s[:end+1]}, s[end+1:]
	}
	rest = strings.TrimLeft(s, "+-.0123456789Eaeflnrstu") // numbers, true, false and null
	return tree{kind: 'v', raw: s[:len(s)-len(rest)]}, rest
}

// get returns the field called name.
func (t tree) get(name string) (tree, bool) {
	i := slices.IndexFunc(t.fields, func(f field) bool { return f.name == name })
	if i < 0 {
		return tree{}, false
	}
	return t.fields[i].value, true
}

// text returns a string field decoded, or "".
func (t tree) text(name string) string {
	v, ok := t.get(name)
	if !ok {
		return ""
	}
	s, err := strconv.Unquote(v.raw)
	if err != nil { // an escape that only JSON has; none of them matters here
		return strings.Trim(v.raw, `"`)
	}
	return s
}

// number returns an unsigned number field, or 0.
func (t tree) number(name string) uint64 {
	v, _ := t.get(name)
	n, err := strconv.ParseUint(v.raw, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// String renders the tree as the compact JSON it was read from.
func (t tree) String() string {
	switch t.kind {
	case '{':
		parts := make([]string, 0, len(t.fields))
		for _, f := range t.fields {
			parts = append(parts, `"`+f.name+`":`+f.value.String())
		}
		return "{" + strings.Join(parts, ",") + "}"
	case '[':
		parts := make([]string, 0, len(t.items))
		for _, item := range t.items {
			parts = append(parts, item.String())
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	return t.raw
}
