package main

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// typeOf names the type of a schema in a few words.
func typeOf(ref *openapi3.SchemaRef) string {
	if ref == nil {
		return "any"
	}
	if ref.Ref != "" {
		return link(path.Base(ref.Ref))
	}
	s := ref.Value
	var choices []string
	for _, value := range s.Enum {
		choices = append(choices, code(fmt.Sprint(value)))
	}
	for _, other := range slices.Concat(s.OneOf, s.AnyOf) {
		choices = append(choices, typeOf(other))
	}
	switch {
	case len(choices) > 0:
		return strings.Join(choices, " or ")
	case s.Items != nil:
		return "array of " + typeOf(s.Items)
	case len(s.Properties) > 0:
		return code("{" + strings.Join(sortedKeys(s.Properties), ", ") + "}")
	}
	return strings.Join(s.Type.Slice(), " or ")
}

// contentOf names the media types of a body, each with its schema.
func contentOf(content openapi3.Content) string {
	var all []string
	for _, media := range sortedKeys(content) {
		all = append(all, typeOf(content[media].Schema)+" as "+code(media))
	}
	return strings.Join(all, ", or ")
}

// fields has a table row for each field of an object, and for the fields of
// nested objects that have no name of their own. "*" stands for any name.
func fields(prefix string, s *openapi3.Schema) [][]string {
	properties := openapi3.Schemas{}
	maps.Copy(properties, s.Properties)
	if other := s.AdditionalProperties.Schema; other != nil {
		properties["*"] = other
	}
	var rows [][]string
	for _, name := range sortedKeys(properties) {
		field := properties[name]
		kind := typeOf(field)
		if slices.Contains(s.Required, name) {
			kind += ", required"
		}
		rows = append(rows, []string{code(prefix + name), kind, field.Value.Description})
		if field.Value.Items != nil {
			field, name = field.Value.Items, name+"[]"
		}
		if field.Ref == "" {
			rows = append(rows, fields(prefix+name+".", field.Value)...)
		}
	}
	return rows
}
