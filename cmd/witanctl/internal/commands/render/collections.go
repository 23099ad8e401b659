package render

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// nothing is the result of a method that is called for its effect; a template prints every result.
const nothing = ""

// mutableMap is the result of createMap. The names of its methods are remco's.
type mutableMap map[string]any

// Get returns the value of name, or nil.
func (m mutableMap) Get(name string) any { return m[name] }

// Set adds or replaces an entry.
func (m mutableMap) Set(name string, value any) string {
	m[name] = value
	return nothing
}

// Remove removes an entry, if it is there.
func (m mutableMap) Remove(name string) string {
	delete(m, name)
	return nothing
}

// stringSet is the result of createSet. The names of its methods are remco's.
// Each member maps to itself, so that range yields the members in order.
type stringSet map[string]string

// Append adds the text of member.
func (s stringSet) Append(member any) string {
	name := fmt.Sprint(member)
	s[name] = name
	return nothing
}

// Remove removes a member, if it is there.
func (s stringSet) Remove(member any) string {
	delete(s, fmt.Sprint(member))
	return nothing
}

// Contains reports whether member is in the set.
func (s stringSet) Contains(member any) bool {
	_, found := s[fmt.Sprint(member)]
	return found
}

// SortedSet returns the members in order. It is never nil, which JSON would show as null.
func (s stringSet) SortedSet() []string { return append([]string{}, slices.Sorted(maps.Keys(s))...) }

// MarshalJSON makes toJSON print a list.
func (s stringSet) MarshalJSON() ([]byte, error) { return json.Marshal(s.SortedSet()) }

// MarshalYAML makes toYAML print a list.
func (s stringSet) MarshalYAML() (any, error) { return s.SortedSet(), nil }

// mapValue takes the map last, so that it works in a pipeline. A missing entry prints as nothing.
func mapValue(name, from any) (any, error) {
	m := reflect.ValueOf(from)
	if from == nil || from == nothing { // a missing entry earlier in the pipeline
		return nothing, nil
	}
	if m.Kind() != reflect.Map {
		return nil, errors.New("the last argument is not a map")
	}
	if entry := m.MapIndex(reflect.ValueOf(name)); entry.IsValid() && entry.Interface() != nil {
		return entry.Interface(), nil
	}
	return nothing, nil
}

// sortByLength sorts texts by their length, or pairs by that of their keys.
func sortByLength(items any) (any, error) {
	switch list := items.(type) {
	case []string:
		return slices.SortedStableFunc(slices.Values(list), func(a, b string) int { return len(a) - len(b) }), nil
	case []pair:
		return slices.SortedStableFunc(slices.Values(list), func(a, b pair) int { return len(a.Key) - len(b.Key) }), nil
	}
	return nil, errors.New("the argument is not a list of texts or pairs")
}
