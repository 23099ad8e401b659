package render

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

var errManyDocuments = errors.New("the text has more than one YAML document")

// plainFloat is a float64 that prints without an exponent: 2592000, not 2.592e+06.
// Comparisons and printf treat it as they treat confd's float64.
type plainFloat float64

func (f plainFloat) String() string { return strconv.FormatFloat(float64(f), 'f', -1, 64) }

// MarshalYAML keeps the exponent out of toYAML too.
func (f plainFloat) MarshalYAML() (any, error) {
	return &yaml.Node{Kind: yaml.ScalarNode, Value: f.String()}, nil
}

// exactInt is an integer of which a float64 would lose digits.
type exactInt int64

// Format also serves the verbs for a float64, which templates for confd use for every number.
func (i exactInt) Format(out fmt.State, verb rune) {
	switch format := fmt.FormatString(out, verb); {
	case format == "%.0f" || format == "%.f":
		fmt.Fprint(out, int64(i))
	case strings.ContainsRune("eEfFgG", verb):
		fmt.Fprintf(out, format, float64(i))
	default:
		fmt.Fprintf(out, format, int64(i))
	}
}

// number returns f as a float64, unless that would print with an exponent where JSON has none.
func number(f float64) any {
	if size := math.Abs(f); 1e6 <= size && size < 1e21 || 1e-6 <= size && size < 1e-4 {
		return plainFloat(f)
	}
	return f
}

func parseInt(s string) (int, error) { return strconv.Atoi(cmp.Or(s, "0")) }

func parseFloat(s string) (any, error) {
	f, err := strconv.ParseFloat(cmp.Or(s, "0"), 64)
	return number(f), err
}

// withNumbers replaces the numbers in decoded data, in place where it can.
func withNumbers(data any) any {
	switch v := data.(type) {
	case json.Number:
		if i, err := v.Int64(); err == nil && (i > 1<<53 || i < -1<<53) {
			return exactInt(i)
		}
		f, err := v.Float64()
		if err != nil || math.Abs(f) > 1<<53 && !strings.ContainsAny(v.String(), ".eE") {
			return v // no type holds it, but its text is exact
		}
		return number(f)
	case float64:
		return number(v)
	case []any:
		for i := range v {
			v[i] = withNumbers(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = withNumbers(v[name])
		}
	case map[any]any:
		for name := range v {
			v[name] = withNumbers(v[name])
		}
	}
	return data
}

func parseJSON[T any](text string) (value T, _ error) {
	if err := json.Unmarshal([]byte(text), new(json.RawMessage)); err != nil { // the decoder would ignore text after the value
		return value, err
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	err := decoder.Decode(&value)
	value, _ = withNumbers(value).(T)
	return value, err
}

func parseYAML[T any](text string) (value T, _ error) {
	found := false
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document *T // nil if it is empty
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return value, nil
		case err != nil:
			return value, err
		case document == nil:
		case found:
			return value, errManyDocuments
		default:
			value, _ = withNumbers(*document).(T)
			found = true
		}
	}
}
