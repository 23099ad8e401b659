package service

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/util/jsonbody"
)

// This file has the rules of the writes: what a registration or a patch makes of a stored value.

// CheckKey returns an error unless Dir/name/id is a key in the directory of the service that is not hidden.
func CheckKey(name, id string) error {
	const rule = "UTF-8 without slashes and control characters, is not empty, . or .., and does not start with an underscore"
	switch {
	case CheckName(name) != nil || !isText(name):
		return fmt.Errorf("%.40q is not the name of a service, which is %s", name, rule)
	case CheckName(id) != nil || !isText(id):
		return fmt.Errorf("%.40q is not the ID of an instance, which is %s", id, rule)
	}
	return nil
}

func isText(s string) bool { return utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl) }

// Change sets some fields of an instance, and keeps the others.
type Change struct {
	fields     map[string]json.RawMessage // null stands for the default
	mergesMeta bool                       // name by name; otherwise the metadata is replaced
}

// ParseRegistration reads the body with which an instance registers and renews: an address, or the
// JSON of a value. It returns the value of a new instance, and the change of one that exists.
//
// The change leaves out the weight. That belongs to the operator once the instance is listed, or each
// renewal would undo a drain.
func ParseRegistration(id, body string) (value string, renewal Change, err error) {
	in, err := Parse(id, body)
	if err != nil {
		return "", Change{}, err
	}
	switch text := TrimValue(body); {
	case !utf8.ValidString(text):
		err = errors.New("the body is not UTF-8")
	case strings.HasPrefix(text, "{"):
		err = jsonbody.Decode([]byte(text), &renewal.fields) // Parse is lenient, because it also reads stored values
		maps.DeleteFunc(renewal.fields, func(name string, v json.RawMessage) bool { return name == "weight" || string(v) == "null" })
	case text != "":
		renewal.fields = map[string]json.RawMessage{}
		if renewal.fields["address"], err = json.Marshal(text); err == nil {
			err = checkBareAddress(text)
		}
	}
	if err == nil {
		err = checkAddress(in.Address)
	}
	if err == nil {
		value, err = in.exactValue()
	}
	return value, renewal, err
}

// checkBareAddress rejects a body that was hardly meant as an address. Any text can be stored as one, so
// the mistake would otherwise show only when traffic goes there.
func checkBareAddress(text string) error {
	const advice = `send the bare address, such as 10.0.0.5:8080, or an object such as {"address":"10.0.0.5:8080"}`
	beforeQuery, _, _ := strings.Cut(text, "?")
	for part := range strings.SplitSeq(beforeQuery, "&") {
		if name, _, assigns := strings.Cut(part, "="); assigns && isName(name) {
			return fmt.Errorf("the body looks like a form with the field %.40q; put ttl in the query, and %s", name, advice)
		}
	}
	if text[0] == '"' || text[0] == '\'' || text == "null" || text[0] == '[' && json.Valid([]byte(text)) {
		return fmt.Errorf("the body is in quotes, or is JSON and no object; %s", advice)
	}
	if host, _ := SplitAddress(text); host == "" && !strings.Contains(text, "/") && isText(text) { // a path or a URL need have none
		return fmt.Errorf("%.40q has no valid host and port; %s", text, advice)
	}
	return nil
}

func checkAddress(address string) error {
	if !isText(address) {
		return fmt.Errorf("the address must be UTF-8 without control characters, not %.40q", address)
	}
	return nil
}

// ParsePatch reads a JSON merge patch (RFC 7396). It rejects one that fits no instance.
func ParsePatch(body string) (Change, error) {
	patch := Change{mergesMeta: true}
	if len(body) > MaxValueBytes {
		return Change{}, ErrTooLong
	}
	const shape = `the body must be a JSON object with the fields to change, such as {"weight":0}`
	if err := jsonbody.Decode([]byte(TrimValue(body)), &patch.fields); err != nil {
		return Change{}, fmt.Errorf("%s: %w", shape, err)
	}
	if patch.fields == nil {
		return Change{}, errors.New(shape)
	}
	in, err := patch.applyTo(Instance{})
	if err == nil {
		err = checkAddress(in.Address)
	}
	return patch, err
}

// WeightPatch returns the patch that sets only the weight.
func WeightPatch(weight int) (Change, error) {
	return ParsePatch(`{"weight":` + strconv.Itoa(weight) + `}`)
}

// SetsWeight reports whether the change names a weight.
func (c Change) SetsWeight() bool { return c.fields["weight"] != nil }

// Apply returns the new value of the key with the last element id. If the change makes no difference,
// that is stored itself, however it is spelled, so the writer can tell that no watcher need wake.
func (c Change) Apply(id, stored string) (string, error) {
	before, err := Parse(id, stored)
	if err != nil {
		return "", err
	}
	after, err := c.applyTo(before)
	switch {
	case err != nil:
		return "", err
	case reflect.DeepEqual(before, after):
		return stored, nil
	}
	return after.exactValue()
}

func (c Change) applyTo(in Instance) (Instance, error) {
	changed := Instance{ID: in.ID, Weight: DefaultWeight}
	fields := map[string]any{"address": in.Address, "weight": in.Weight, "tags": in.Tags, "meta": in.Meta}
	for name, value := range c.fields {
		fields[name] = value
	}
	var patch map[string]*string
	if c.mergesMeta && json.Unmarshal(c.fields["meta"], &patch) == nil && patch != nil { // else decode judges it
		meta := map[string]string{}
		maps.Copy(meta, in.Meta)
		for name, value := range patch {
			if delete(meta, name); value != nil {
				meta[name] = *value
			}
		}
		fields["meta"] = meta
	}
	object, err := json.Marshal(fields)
	if err == nil {
		err = changed.decode(string(object))
	}
	changed.complete()
	return changed, err
}

// exactValue is Value, except that an address which Parse would take for JSON is put into JSON.
func (in Instance) exactValue() (string, error) {
	value, err := in.Value()
	if read, _ := Parse(in.ID, value); err == nil && read.Address != in.Address {
		return in.object()
	}
	return value, err
}
