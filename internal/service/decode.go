package service

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync"
)

// This file reads the JSON of an instance. A listing does that for every instance, so it takes one pass over the
// tokens, without reflection.
//
// Members of all releases must agree on which values are instances, so the rules are those of encoding/json: the last
// of two fields with one name counts, null is the same as no field, and invalid UTF-8 becomes U+FFFD.

var (
	errAddress = errors.New(`"address" must be a string`)
	errWeight  = fmt.Errorf(`"weight" must be a whole number from 0 to %d`, MaxWeight)
	errTags    = errors.New(`"tags" must be a list of strings`)
	errMeta    = errors.New(`"meta" must be an object of strings`)
)

// decode sets the address, the weight, the tags and the metadata from a JSON object. It rejects unknown fields: if a
// misspelled "address" were ignored, traffic would go to the ID.
func (in *Instance) decode(object string) error {
	r := readers.Get().(*reader)
	defer readers.Put(r)
	r.reset(object)
	var unknown []string
	var badAddress, badWeight, badTags, badMeta error
	for r.next(); r.more(); {
		switch name := r.next().String(); name {
		case "address":
			in.Address, badAddress = r.text(errAddress)
		case "weight":
			in.Weight, badWeight = r.weight()
		case "tags":
			in.Tags, badTags = r.tags()
		case "meta":
			in.Meta, badMeta = r.meta()
		default:
			unknown = append(unknown, name)
			r.skip()
		}
	}
	if !r.atEnd() {
		// Users know the wording of encoding/json, which differs from that of jsontext.
		return fmt.Errorf("the value is not valid JSON: %w", json.Unmarshal([]byte(object), new(json.RawMessage)))
	}
	if len(unknown) > 0 {
		return fmt.Errorf("unknown field %.40q; the fields are address, weight, tags and meta", slices.Min(unknown))
	}
	in.Address = strings.TrimSpace(in.Address)
	return cmp.Or(badWeight, badTags, badMeta, badAddress, in.check())
}

// reader reads the tokens of a value. A method that reads a field consumes all of it, even if it has the wrong type.
// After a syntax error there are no more tokens.
type reader struct {
	input   bytes.Buffer
	decoder jsontext.Decoder
	err     error
}

var (
	readers = sync.Pool{New: func() any { return new(reader) }}
	lenient = json.DefaultOptionsV1()
)

func (r *reader) reset(object string) {
	r.input.Reset()
	r.input.WriteString(object)
	r.decoder.Reset(&r.input, lenient)
	r.err = nil
}

// next returns a token, which is valid until the next call.
func (r *reader) next() (t jsontext.Token) {
	if r.err == nil {
		t, r.err = r.decoder.ReadToken()
	}
	return t
}

func (r *reader) skip() {
	if r.err == nil {
		r.err = r.decoder.SkipValue()
	}
}

// more reports whether the present list or object has another element. Otherwise it consumes the closing bracket.
func (r *reader) more() bool {
	if kind := r.decoder.PeekKind(); kind == ']' || kind == '}' {
		r.next()
		return false
	}
	return r.err == nil
}

// atEnd reports whether the input was valid, and nothing is left of it.
func (r *reader) atEnd() bool {
	valid := r.err == nil
	r.next()
	return valid && errors.Is(r.err, io.EOF)
}

// expect reports whether a value of a kind comes next. It skips any other, and returns wrong unless that is null.
func (r *reader) expect(want jsontext.Kind, wrong error) (found bool, _ error) {
	kind := r.decoder.PeekKind()
	if kind == want {
		return true, nil
	}
	r.skip()
	if kind == 'n' {
		return false, nil
	}
	return false, wrong
}

func (r *reader) text(wrong error) (string, error) {
	if found, err := r.expect('"', wrong); !found {
		return "", err
	}
	return r.next().String(), nil
}

// weight accepts 3.0, which programs that compute weights write.
func (r *reader) weight() (int, error) {
	if found, err := r.expect('0', errWeight); !found {
		return DefaultWeight, err
	}
	number := r.next()
	if r.err != nil {
		return 0, errWeight
	}
	f, err := number.Float()
	if err != nil || f != math.Trunc(f) || math.Abs(f) > math.MaxInt32 {
		return 0, errWeight
	}
	return int(f), nil
}

func (r *reader) tags() (tags []string, invalid error) {
	if found, err := r.expect('[', errTags); !found {
		return nil, err
	}
	for r.next(); r.more(); {
		tag, err := r.text(errTags)
		tags = append(tags, tag)
		invalid = cmp.Or(invalid, err)
	}
	return tags, invalid
}

func (r *reader) meta() (meta map[string]string, invalid error) {
	if found, err := r.expect('{', errMeta); !found {
		return nil, err
	}
	meta = map[string]string{}
	for r.next(); r.more(); {
		name := r.next().String()
		value, err := r.text(errMeta)
		meta[name] = value
		invalid = cmp.Or(invalid, err)
	}
	return meta, invalid
}

// parseWeight returns the weight that a JSON value stands for, which may be out of range.
func parseWeight(value string) (weight int, ok bool) {
	var r reader
	r.reset(value)
	weight, err := r.weight()
	return weight, err == nil && r.atEnd()
}
