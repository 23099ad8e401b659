// Package jsonbody decodes the JSON bodies of requests without changing them.
//
// encoding/json keeps only the last of two fields with one name, and replaces invalid UTF-8 and half a surrogate pair
// with U+FFFD. A server would then store something that nobody has sent, so this package rejects such input, and
// also unknown fields. It still matches the fields of a struct in any case. Its errors can be shown to a client.
package jsonbody

import (
	"bytes"
	"encoding/base64"
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"iter"
	"reflect"
	"strings"
)

var (
	// ErrNotUnicode means that a string cannot be decoded as it is.
	ErrNotUnicode = errors.New(`a string is not UTF-8, or has a \u escape that is half of a surrogate pair`)
	// ErrNotList means that a body lacks the form that Items expects.
	ErrNotList = errors.New("the body is not an object with one list")
)

// TypeError means that a value does not fit the type of its field.
type TypeError struct {
	Field string // as the body spells it; "" for the whole value or item
	Got   jsontext.Kind
	Want  reflect.Type
}

var kindNames = map[jsontext.Kind]string{'{': "object", '[': "array", '"': "string", '0': "number", 't': "bool", 'f': "bool"}

func (e *TypeError) Error() string { return "unexpected " + kindNames[e.Got] }

var (
	exact = json.JoinOptions(
		jsonv1.DefaultOptionsV1(), // for the spellings that it accepts, such as base64 with line breaks
		jsonv1.ReportErrorsWithLegacySemantics(false),
		jsontext.AllowDuplicateNames(false),
		jsontext.AllowInvalidUTF8(false),
		json.RejectUnknownMembers(true),
	)
	anyText = json.JoinOptions(exact, jsontext.AllowInvalidUTF8(true))
)

// Decode reads a body that is one JSON value into v.
func Decode(body []byte, v any) error {
	return explain(json.Unmarshal(body, v, exact), body, 0)
}

// DecodeAnyText is Decode for text that is only shown, such as a reason. It replaces what is not Unicode, except in
// a json.RawMessage, which keeps it.
func DecodeAnyText(body []byte, v any) error {
	return explain(json.Unmarshal(body, v, anyText), nil, 0)
}

// Items yields the items of a body of the form {"name":[…]}, which must have at least one. It ends after an error.
// Items are decoded one by one, so a caller can stop at its limit.
func Items[T any](body []byte, name string) iter.Seq2[T, error] {
	const itemDepth = 2 // below the object and the list
	return func(yield func(T, error) bool) {
		var none T
		body := bytes.TrimPrefix(body, []byte("\ufeff")) // editors on Windows save JSON with a byte order mark
		in := jsontext.NewDecoder(bytes.NewBuffer(body), exact)
		if !readTokens(in, jsontext.BeginObject, jsontext.String(name), jsontext.BeginArray) || in.PeekKind() == ']' {
			yield(none, ErrNotList)
			return
		}
		for in.PeekKind() != ']' {
			var item T
			err := json.UnmarshalDecode(in, &item)
			if !yield(item, explain(err, body, itemDepth)) || err != nil {
				return
			}
		}
		closed := readTokens(in, jsontext.EndArray, jsontext.EndObject)
		if _, err := in.ReadToken(); !closed || !errors.Is(err, io.EOF) {
			yield(none, ErrNotList)
		}
	}
}

// readTokens reports whether the given tokens come next.
func readTokens(in *jsontext.Decoder, tokens ...jsontext.Token) bool {
	for _, want := range tokens {
		if got, err := in.ReadToken(); err != nil || got.Kind() != want.Kind() || got.String() != want.String() {
			return false
		}
	}
	return true
}

// explain words an error without Go's names. depth is how deep the decoded value is nested in body.
func explain(err error, body []byte, depth int) error {
	if e, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		switch {
		case errors.Is(e, jsontext.ErrDuplicateName):
			return fmt.Errorf("%.40q is given twice", e.JSONPointer.LastToken())
		case jsontext.Value(body).IsValid(anyText): // the library has no value for this error
			return ErrNotUnicode
		}
		return fmt.Errorf("not valid JSON: %w", e.Err)
	}
	e, ok := errors.AsType[*json.SemanticError](err)
	if !ok {
		return err
	}
	var field string
	if strings.Count(string(e.JSONPointer), "/") > depth {
		field = e.JSONPointer.LastToken()
	}
	if errors.Is(e, json.ErrUnknownName) {
		return fmt.Errorf("unknown field %.40q", field)
	}
	if _, ok := errors.AsType[base64.CorruptInputError](e); ok {
		return e.Err
	}
	return &TypeError{Field: field, Got: e.JSONKind, Want: e.GoType}
}
