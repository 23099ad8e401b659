package jsonbody

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

type item struct {
	Text  string            `json:"prevValue"`
	Bytes []byte            `json:"bytes"`
	Meta  map[string]string `json:"meta"`
}

func TestDecodeChangesNothing(t *testing.T) {
	for body, want := range map[string]string{
		`{"prevValue":"\ud83d\ude00 \\ud83d \ufffd"}`: "{😀 \\ud83d \ufffd [] map[]}",
		`{"PREVVALUE":"a","bytes":"AQ\n=="}`:          "{a [1] map[]}",
		`{"meta":{"a":"1","A":"2"}}`:                  "{ [] map[A:2 a:1]}",

		`{"prevValue":"a\ud83d"}`:           ErrNotUnicode.Error(),
		`{"meta":{"\ude00":""}}`:            ErrNotUnicode.Error(),
		"{\"prevValue\":\"\xff\"}":          ErrNotUnicode.Error(),
		`{"prevValue":"a","PrevValue":"b"}`: `"PrevValue" is given twice`,
		`{"meta":{"a":"1","\u0061":"2"}}`:   `"a" is given twice`,
		`{"prev_value":"a"}`:                `unknown field "prev_value"`,
		`{"prevValue":{}}`:                  "unexpected object",
		`{"bytes":"!"}`:                     "illegal base64",
		`{"prevValue":"\x"}`:                "not valid JSON",
		`{`:                                 "not valid JSON",
	} {
		var one item
		err := Decode([]byte(body), &one)
		results := []string{describe(one, err)}
		for listed, err := range Items[item]([]byte(`{"items":[`+body+`]}`), "items") {
			results = append(results, describe(listed, err))
		}
		if len(results) != 2 || !strings.HasPrefix(results[0], want) || !strings.HasPrefix(results[1], want) {
			t.Errorf("%s: got %q, want %s", body, results, want)
		}
	}
}

func describe(v item, err error) string {
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(v)
}

func TestItemsNeedsOneList(t *testing.T) {
	for _, body := range []string{``, `[1]`, `{"a":[]}`, `{"A":[1]}`, `{"a":1}`, `{"a":[1]`, `{"a":[1],"a":[2]}`, `{"a":[1]}{}`} {
		var last error
		for _, err := range Items[int]([]byte(body), "a") {
			last = err
		}
		if !errors.Is(last, ErrNotList) {
			t.Errorf("%s: %v", body, last)
		}
	}
}
