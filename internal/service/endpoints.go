package service

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
)

// ParseEndpoint is Parse, but also understands the JSON of etcd's package naming/endpoints, such as
// {"Op":0,"Addr":"10.0.0.5:8080","Metadata":null}. Like that package, it ignores Op and unknown fields.
func ParseEndpoint(id, value string) (Instance, error) {
	var fields map[string]json.RawMessage
	if len(value) > MaxValueBytes || !strings.Contains(value, `"Addr"`) || json.Unmarshal([]byte(value), &fields) != nil || fields["Addr"] == nil {
		return Parse(id, value)
	}
	in := Instance{ID: id, Weight: DefaultWeight, Tags: []string{}, Meta: map[string]string{}}
	err := json.Unmarshal(fields["Addr"], &in.Address)
	if in.Address = strings.TrimSpace(in.Address); err != nil || in.Address == "" {
		return Instance{}, errors.New(`"Addr" must be a string that is not empty`)
	}
	in.Host, in.Port = SplitAddress(in.Address)
	in.setMetadata(fields["Metadata"])
	return in, nil
}

// setMetadata takes what fits of an endpoint's Metadata. That may be any JSON, so nothing in it is an error.
func (in *Instance) setMetadata(metadata json.RawMessage) {
	var fields map[string]json.RawMessage
	if metadata != nil && json.Unmarshal(metadata, &fields) != nil {
		fields = map[string]json.RawMessage{"metadata": metadata}
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		text := textOf(fields[name])
		switch {
		case string(fields[name]) == "null":
		case name == "weight" && in.trySetWeight(text):
		case name == "tags" && in.trySetTags(fields[name]):
		case len(in.Meta) < MaxMeta && len(name) <= MaxNameBytes && isName(name):
			in.Meta[name] = text
		}
	}
}

func (in *Instance) trySetWeight(text string) bool {
	weight, ok := parseWeight(text)
	if !ok || (Instance{Weight: weight}).check() != nil {
		return false
	}
	in.Weight = weight
	return true
}

func (in *Instance) trySetTags(list json.RawMessage) bool {
	var tags []string
	if json.Unmarshal(list, &tags) != nil || (Instance{Tags: tags}).check() != nil {
		return false
	}
	in.Tags = tags
	return true
}

// textOf returns a string as it is, and any other valid value as JSON.
func textOf(value json.RawMessage) (text string) {
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	var compact bytes.Buffer
	_ = json.Compact(&compact, value) // it is valid
	return compact.String()
}
