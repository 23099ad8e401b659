package main

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// nameOf returns the name of the schema that ref refers to or is a copy of, or "".
func nameOf(ref *openapi3.SchemaRef) string {
	if ref.Ref != "" {
		return path.Base(ref.Ref)
	}
	name, _ := ref.Value.Extensions["x-go-type"].(string)
	return name
}

// typeOf names the type of a schema in a few words.
func typeOf(ref *openapi3.SchemaRef) string {
	if ref == nil {
		return "any"
	}
	if name := nameOf(ref); name != "" {
		return link(name)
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
	case len(s.Type.Slice()) == 0:
		return "anything"
	}
	return strings.Join(s.Type.Slice(), " or ")
}

// contentOf names the media types of a body, each with its schema. JSON goes without saying.
func contentOf(content openapi3.Content) string {
	var all []string
	for _, media := range sortedKeys(content) {
		text := typeOf(content[media].Schema)
		if media != "application/json" {
			text += " as " + code(media)
		}
		all = append(all, text)
	}
	return strings.Join(all, ", or ")
}

// field is a field of an object, with its type and its description.
type field struct{ name, kind, meaning string }

// fieldItems has one list item for all fields without a description, and one for each other field.
func fieldItems(all []field) (items []string) {
	var plain []string
	for _, f := range all {
		if text := code(f.name) + " (" + f.kind + ")"; f.meaning == "" {
			plain = append(plain, text)
		} else {
			items = append(items, text+": "+f.meaning)
		}
	}
	if len(plain) > 0 {
		items = slices.Insert(items, 0, strings.Join(plain, "; ")+".")
	}
	return items
}

// fields returns the fields of an object, and those of
// nested objects that have no name of their own. "*" stands for any name.
func fields(prefix string, s *openapi3.Schema) (all []field) {
	properties := openapi3.Schemas{}
	maps.Copy(properties, s.Properties)
	if other := s.AdditionalProperties.Schema; other != nil {
		properties["*"] = other
	}
	for _, name := range sortedKeys(properties) {
		property := properties[name]
		kind := typeOf(property)
		if slices.Contains(s.Required, name) {
			kind += ", required"
		}
		all = append(all, field{prefix + name, kind, property.Value.Description})
		if property.Value.Items != nil {
			property, name = property.Value.Items, name+"[]"
		}
		if nameOf(property) == "" {
			all = append(all, fields(prefix+name+".", property.Value)...)
		}
	}
	return all
}
