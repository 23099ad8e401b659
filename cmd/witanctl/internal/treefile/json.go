package treefile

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

var errEmpty = errors.New("the input is empty")

// jsonReader reads JSON token by token.
type jsonReader struct {
	dec    *json.Decoder
	ahead  bytes.Buffer // what dec has read after the last token
	offset int64        // of ahead in the input
	line   int          // of the last token
}

func jsonSyntax(in io.Reader) syntax {
	return func(visit func(value) error) error {
		r := &jsonReader{line: 1}
		r.dec = json.NewDecoder(io.TeeReader(in, &r.ahead))
		r.dec.UseNumber()
		if !r.dec.More() && len(bytes.TrimSpace(r.ahead.Bytes())) == 0 {
			if _, err := r.dec.Token(); errors.Is(err, io.EOF) {
				return fmt.Errorf("not JSON: %w", errEmpty)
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
			return errorAt(r.line, "there is more than one document; load them one by one")
		} else if !errors.Is(err, errCutShort) || len(bytes.TrimSpace(r.ahead.Bytes())) > 0 {
			return err
		}
		return nil
	}
}

var errCutShort = errors.New("not JSON: unexpected end of input")

func (r *jsonReader) token() (json.Token, error) {
	token, err := r.dec.Token()
	raw := r.ahead.Next(int(r.dec.InputOffset() - r.offset))
	r.offset += int64(len(raw))
	r.line += bytes.Count(raw, []byte("\n"))
	if err != nil {
		return nil, r.explain(err)
	}
	if text, ok := token.(string); ok && wasReplaced(text, raw) {
		return nil, errorAt(r.line, "a string has bytes or a \\u escape that are not Unicode text; %s", encodingAdvice)
	}
	return token, nil
}

var jsonSeparators = regexp.MustCompile(`^\s*[,:]?\s*`)

func (r *jsonReader) explain(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return atLine(r.line, errCutShort)
	}
	if _, invalid := errors.AsType[*json.SyntaxError](err); !invalid {
		return err
	}
	// Since Go 1.27, the decoder does not consume the separators in front of an invalid token.
	separators := jsonSeparators.Find(r.ahead.Bytes())
	line := r.line + bytes.Count(separators, []byte("\n"))
	if rest := r.ahead.Bytes()[len(separators):]; bytes.HasPrefix(rest, []byte("/")) || bytes.HasPrefix(rest, []byte("#")) {
		return errorAt(line, "not JSON: %w; JSON has no comments", err)
	}
	return errorAt(line, "not JSON: %w", err)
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

func (r *jsonReader) value(depth int) (value, error) {
	token, err := r.token()
	v := value{kind: scalar, line: r.line}
	_, opens := token.(json.Delim)
	if depth == maxNesting && (opens || err != nil) { // since Go 1.27, the decoder itself fails at this depth
		return v, errorAt(r.line, "there are more than %d levels", maxNesting)
	}
	switch token := token.(type) {
	case string:
		v.text = token
	case json.Number:
		v.text = token.String()
	case bool:
		v.text = strconv.FormatBool(token)
	case json.Delim:
		if v.kind = list; token == '{' {
			v.kind = mapping
		}
		v.each = func(visit visitor) error { return r.each(token == '{', depth, visit) }
	default:
		v.kind = null
	}
	return v, err
}

func (r *jsonReader) each(named bool, depth int, visit visitor) error {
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

// CheckJSON returns an error with the line unless data is one JSON document whose maps have a few
// names, each once. A decoder would take the last of two and drop the other.
func CheckJSON(data []byte) error {
	var check visitor
	check = func(_ string, v value) error {
		switch v.kind {
		case mapping:
			return v.fields(check)
		case list:
			return v.each(check)
		}
		return nil
	}
	return jsonSyntax(bytes.NewReader(data))(func(root value) error { return check("", root) })
}
