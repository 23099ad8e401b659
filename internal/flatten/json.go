package flatten

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ErrEmpty means that there is no document.
var ErrEmpty = errors.New("the input is empty")

// jsonReader reads JSON token by token.
type jsonReader struct {
	dec    *json.Decoder
	ahead  bytes.Buffer // what dec has read after the last token
	offset int64        // of ahead in the input
	line   int          // of the last token

	encodingAdvice string
}

// JSON returns the Syntax of a JSON document. encodingAdvice tells the user what to do about text that is not Unicode.
func JSON(in io.Reader, encodingAdvice string) Syntax {
	return func(visit func(Value) error) error {
		r := &jsonReader{line: 1, encodingAdvice: encodingAdvice}
		r.dec = json.NewDecoder(io.TeeReader(in, &r.ahead))
		r.dec.UseNumber()
		if !r.dec.More() && len(bytes.TrimSpace(r.ahead.Bytes())) == 0 {
			if _, err := r.dec.Token(); errors.Is(err, io.EOF) {
				return fmt.Errorf("not JSON: %w", ErrEmpty)
			}
		}
		root, err := r.value(0)
		if err == nil {
			err = visit(root)
		}
		if err != nil {
			return err
		}
		if _, err := r.token(); err == nil {
			return ErrorAt(r.line, "there is more than one document; load them one by one")
		} else if !errors.Is(err, ErrCutShort) || len(bytes.TrimSpace(r.ahead.Bytes())) > 0 {
			return err
		}
		return nil
	}
}

// ErrCutShort means that the input ends inside a JSON document.
var ErrCutShort = errors.New("not JSON: unexpected end of input")

func (r *jsonReader) token() (json.Token, error) {
	token, err := r.dec.Token()
	raw := r.ahead.Next(int(r.dec.InputOffset() - r.offset))
	r.offset += int64(len(raw))
	r.line += bytes.Count(raw, []byte("\n"))
	if err != nil {
		return nil, r.explain(err)
	}
	if text, ok := token.(string); ok && wasReplaced(text, raw) {
		return nil, ErrorAt(r.line, "a string has bytes or a \\u escape that are not Unicode text; %s", r.encodingAdvice)
	}
	return token, nil
}

var jsonSeparators = regexp.MustCompile(`^\s*[,:]?\s*`)

func (r *jsonReader) explain(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return AtLine(r.line, ErrCutShort)
	}
	if _, invalid := errors.AsType[*json.SyntaxError](err); !invalid {
		return err
	}
	// Since Go 1.27, the decoder does not consume the separators in front of an invalid token.
	separators := jsonSeparators.Find(r.ahead.Bytes())
	line := r.line + bytes.Count(separators, []byte("\n"))
	if rest := r.ahead.Bytes()[len(separators):]; bytes.HasPrefix(rest, []byte("/")) || bytes.HasPrefix(rest, []byte("#")) {
		return ErrorAt(line, "not JSON: %w; JSON has no comments", err)
	}
	return ErrorAt(line, "not JSON: %w", err)
}

// wasReplaced reports whether text has a U+FFFD that raw, its JSON, does not spell. The decoder
// puts one in place of invalid UTF-8 and of half a surrogate pair.
func wasReplaced(text string, raw []byte) bool {
	found := strings.Count(text, "\ufffd")
	if found == 0 {
		return false
	}
	escapes := bytes.ToLower(bytes.ReplaceAll(raw, []byte(`\\`), nil))
	return !utf8.Valid(raw) || found > bytes.Count(raw, []byte("\ufffd"))+bytes.Count(escapes, []byte(`\ufffd`))
}

func (r *jsonReader) value(depth int) (Value, error) {
	token, err := r.token()
	v := Value{Kind: Scalar, Line: r.line}
	_, opens := token.(json.Delim)
	if depth == MaxNesting && (opens || err != nil) { // since Go 1.27, the decoder itself fails at this depth
		return v, ErrorAt(r.line, "there are more than %d levels", MaxNesting)
	}
	switch token := token.(type) {
	case string:
		v.Text = token
	case json.Number:
		v.Text = token.String()
	case bool:
		v.Text = strconv.FormatBool(token)
	case json.Delim:
		if v.Kind = List; token == '{' {
			v.Kind = Mapping
		}
		v.Each = func(visit Visitor) error { return r.each(token == '{', depth, visit) }
	default:
		v.Kind = Null
	}
	return v, err
}

func (r *jsonReader) each(named bool, depth int, visit Visitor) error {
	for r.dec.More() {
		var name string
		if named {
			token, err := r.token()
			if err != nil {
				return err
			}
			name, _ = token.(string) // the decoder allows nothing else here
		}
		v, err := r.value(depth + 1)
		if err == nil {
			err = visit(name, v)
		}
		if err != nil {
			return err
		}
	}
	_, err := r.token()
	return err
}
