package service

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The limits of an entry.
const (
	DefaultWeight = 1
	MaxWeight     = 255
	MaxTags       = 32
	MaxMeta       = 32       // pairs
	MaxNameBytes  = 128      // of a tag, and of a name in the metadata
	MaxValueBytes = 16 << 10 // of the whole value
)

// ErrTooLong is the error for a value of more than MaxValueBytes.
var ErrTooLong = fmt.Errorf("the value is longer than %d bytes", MaxValueBytes)

// Parse returns the instance that a key with the last element id and a value stands for. Only a
// value that is too long or that looks like JSON can be rejected. Tags and Meta are not nil.
func Parse(id, value string) (Instance, error) {
	if len(value) > MaxValueBytes {
		return Instance{}, ErrTooLong
	}
	in := Instance{ID: id, Weight: DefaultWeight}
	if value = TrimValue(value); !strings.HasPrefix(value, "{") {
		if strings.Contains(value, "\n{") { // as a comment above it makes; it would pass for an address
			return Instance{}, errors.New("the value has other text before its JSON")
		}
		in.Address = value
	} else if err := in.decode(value); err != nil {
		return Instance{}, err
	}
	in.complete()
	return in, nil
}

// MayHaveHost returns false only if the instance for a key's last element and value cannot have the host. It costs far
// less than parsing: unless JSON or a URL has escapes, the host is a part of that text.
func MayHaveHost(id, value, host string) bool {
	mayHold := func(text string) bool {
		return strings.Contains(text, host) || strings.Contains(text, `\`) || strings.Contains(text, "%")
	}
	return mayHold(value) || mayHold(id)
}

// TrimValue removes the byte order mark and the space that editors and echo add.
func TrimValue(value string) string { return strings.TrimSpace(strings.TrimPrefix(value, "\ufeff")) }

// complete sets the fields that a value has left out, and those that follow from the address.
func (in *Instance) complete() {
	if in.Address == "" {
		unescaped, _ := url.PathUnescape(in.ID) // "" if the ID is not escaped, as in fe80::1%eth0
		in.Address = cmp.Or(unescaped, in.ID)
	}
	in.Host, in.Port = SplitAddress(in.Address)
	if in.Tags == nil {
		in.Tags = []string{}
	}
	if in.Meta == nil {
		in.Meta = map[string]string{}
	}
}

// Value returns the value that Parse turns into the address, weight, tags and metadata of the
// instance. It is the plain address if that says all, so that older clients can read it.
func (in Instance) Value() (string, error) {
	if err := in.check(); err != nil {
		return "", err
	}
	if in.Weight != DefaultWeight || len(in.Tags) > 0 || len(in.Meta) > 0 {
		return in.object()
	}
	return withinLimit(in.Address)
}

// object returns the value as JSON.
func (in Instance) object() (string, error) {
	object, err := json.Marshal(struct {
		Address string            `json:"address,omitempty"`
		Weight  int               `json:"weight"`
		Tags    []string          `json:"tags,omitempty"`
		Meta    map[string]string `json:"meta,omitempty"`
	}{in.Address, in.Weight, in.Tags, in.Meta})
	if err != nil {
		return "", err
	}
	return withinLimit(string(object))
}

func withinLimit(value string) (string, error) {
	if len(value) > MaxValueBytes {
		return "", ErrTooLong
	}
	return value, nil
}

// check returns an error if the weight, the tags or the metadata break a limit.
func (in Instance) check() error {
	switch {
	case in.Weight < 0 || in.Weight > MaxWeight:
		return fmt.Errorf("the weight %d is not from 0 to %d", in.Weight, MaxWeight)
	case len(in.Tags) > MaxTags:
		return fmt.Errorf("there are %d tags, and the limit is %d", len(in.Tags), MaxTags)
	case len(in.Meta) > MaxMeta:
		return fmt.Errorf("there are %d pairs of metadata, and the limit is %d", len(in.Meta), MaxMeta)
	}
	for _, tag := range in.Tags {
		if err := CheckTag(tag); err != nil {
			return err
		}
	}
	var invalid []string
	for name, value := range in.Meta {
		if checkMeta(name, value) != nil {
			invalid = append(invalid, name)
		}
	}
	if len(invalid) == 0 {
		return nil
	}
	name := slices.Min(invalid) // so that the error is always the same
	return checkMeta(name, in.Meta[name])
}

func checkMeta(name, value string) error {
	if len(name) > MaxNameBytes || !isName(name) {
		return fmt.Errorf("the metadata name %.40q must be 1 to %d letters, digits, '-', '_' or '.'", name, MaxNameBytes)
	}
	if !utf8.ValidString(value) {
		return fmt.Errorf("the metadata %q is not UTF-8", name)
	}
	return nil
}

// CheckTag returns an error if no instance can have the tag. Commas separate tags in lists.
func CheckTag(tag string) error {
	separates := func(r rune) bool { return r == ',' || r == ' ' || !unicode.IsPrint(r) }
	if tag == "" || len(tag) > MaxNameBytes || !utf8.ValidString(tag) || strings.ContainsFunc(tag, separates) {
		return fmt.Errorf("the tag %.40q must be 1 to %d bytes of text without spaces and commas", tag, MaxNameBytes)
	}
	return nil
}
