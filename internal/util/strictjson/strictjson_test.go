package strictjson

import (
	"errors"
	"strings"
	"testing"
)

func TestDecodeFormat(t *testing.T) {
	for text, cause := range map[string]string{
		`{"inner":{"on":true}}`:                   "",
		`{"format":2,"inner":{"on":true}}` + "\n": "",
		`{"format":3,"other":1}`:                  "format 3 is unknown",
		`{"format":-1}`:                           "format -1 is unknown",
		`{"inner":{"enabled":true}}`:              `unknown field "enabled"`,
		`{"inner":{"on":"yes"}}`:                  "cannot unmarshal",
		`{"inner":{"on":true}}{}`:                 "after top-level value",
		``:                                        "unexpected end",
	} {
		var v struct {
			Format
			Inner struct{ On bool }
		}
		err := DecodeFormat([]byte(text), &v, 2)
		if cause == "" && (err != nil || !v.Inner.On) {
			t.Errorf("%s: got %+v, %v", text, v, err)
		}
		if cause != "" && (!errors.Is(err, ErrNotUnderstood) || !strings.Contains(err.Error(), cause)) {
			t.Errorf("%s: got %v, want the cause %q", text, err, cause)
		}
	}
	if err := Decode([]byte(`{} }`), new(struct{})); !errors.Is(err, ErrNotUnderstood) {
		t.Errorf("trailing data: got %v", err)
	}
}
