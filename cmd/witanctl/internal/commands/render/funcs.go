package render

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"go.yaml.in/yaml/v4"
)

// maxSequence limits seq, whose bounds often come from keys.
const maxSequence = 1 << 20

// generalFuncs returns the template functions that need neither keys nor DNS.
// Their names and the order of their arguments are those of confd and remco.
func generalFuncs() template.FuncMap {
	return template.FuncMap{
		"base":           path.Base,
		"dir":            path.Dir,
		"split":          strings.Split,
		"join":           strings.Join,
		"toUpper":        strings.ToUpper,
		"toLower":        strings.ToLower,
		"contains":       strings.Contains,
		"replace":        strings.Replace,
		"trimSuffix":     strings.TrimSuffix,
		"atoi":           redacted(strconv.Atoi, "an integer"),
		"parseBool":      redacted(strconv.ParseBool, "true or false"),
		"parseInt":       redacted(parseInt, "an integer"),
		"parseFloat":     redacted(parseFloat, "a number"),
		"base64":         base64Encode,
		"base64Encode":   base64Encode,
		"base64Decode":   func(s string) (string, error) { return text(base64.StdEncoding.DecodeString(s)) },
		"json":           redacted(parseJSON[map[string]any], "a JSON object"),
		"jsonArray":      redacted(parseJSON[[]any], "a JSON array"),
		"parseJSON":      redacted(parseJSON[any], "valid JSON"),
		"parseYAML":      redacted(parseYAML[any], "valid YAML"),
		"parseYAMLArray": redacted(parseYAML[[]any], "a YAML list"),
		"toJSON":         func(v any) (string, error) { return text(json.Marshal(v)) },
		"toPrettyJSON":   func(v any) (string, error) { return text(json.MarshalIndent(v, "", "    ")) },
		"toYAML":         func(v any) (string, error) { return text(yaml.Marshal(v)) },
		"map":            newMap,
		"seq":            seq,
		"reverse":        reverse,
		"sortByLength":   sortByLength,
		"sortKVByLength": sortByLength,
		"createMap":      func() mutableMap { return mutableMap{} },
		"createSet":      func() stringSet { return stringSet{} },
		"mapValue":       mapValue,
		"add":            func(a, b int) int { return a + b },
		"sub":            func(a, b int) int { return a - b },
		"mul":            func(a, b int) int { return a * b },
		"div":            func(a, b int) int { return a / b }, // text/template turns a panic into an error
		"mod":            func(a, b int) int { return a % b },
		"getenv":         func(name string, fallback ...string) string { return cmp.Or(os.Getenv(name), cmp.Or(fallback...)) },
		"hostname":       os.Hostname,
		"fileExists":     fileExists,
		"datetime":       time.Now,
		"dateRFC3339":    func() string { return time.Now().Format(time.RFC3339) },
		"unixTS":         func() int64 { return time.Now().Unix() },
	}
}

func text(data []byte, err error) (string, error) { return string(data), err }

func base64Encode(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }

func newMap(namesAndValues ...any) (map[string]any, error) {
	if len(namesAndValues)%2 != 0 {
		return nil, errors.New("the last name has no value")
	}
	m := make(map[string]any)
	for entry := range slices.Chunk(namesAndValues, 2) {
		m[fmt.Sprint(entry[0])] = entry[1]
	}
	return m, nil
}

func seq(first, last int) (numbers []int, _ error) {
	for n := first; n <= last; n++ {
		if len(numbers) == maxSequence {
			return nil, fmt.Errorf("more than %d numbers", maxSequence)
		}
		numbers = append(numbers, n)
	}
	return numbers, nil
}

// reverse returns a list of the same type, which join and the sort functions accept.
func reverse(items any) (any, error) {
	list := reflect.ValueOf(items)
	if list.Kind() != reflect.Slice {
		return nil, errors.New("the argument is not a list")
	}
	reversed := reflect.MakeSlice(list.Type(), 0, list.Len())
	for i := list.Len() - 1; i >= 0; i-- {
		reversed = reflect.Append(reversed, list.Index(i))
	}
	return reversed.Interface(), nil
}

func fileExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
