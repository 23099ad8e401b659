package service

import (
	"fmt"
	"testing"
)

func TestParseEndpoint(t *testing.T) {
	for value, want := range map[string]string{
		`{"Op":0,"Addr":"h:1","Metadata":null}`:                     "h 1 1 [] map[]",
		`{"Op":1,"Addr":"h:1","Later":true}`:                        "h 1 1 [] map[]",
		`{"Addr":"h:1","Metadata":"text"}`:                          "h 1 1 [] map[metadata:text]",
		`{"Addr":"h:1","Metadata":{"weight":"3","tags":["a"]}}`:     "h 1 3 [a] map[]",
		`{"Addr":"h:1","Metadata":{"weight":0,"tags":null}}`:        "h 1 0 [] map[]",
		`{"Addr":"h:1","Metadata":{"weight":1000,"tags":["a b"]}}`:  `h 1 1 [] map[tags:["a b"] weight:1000]`,
		`{"Addr":"h:1","Metadata":{"a b":1,"n":{"x": 1},"z":"eu"}}`: `h 1 1 [] map[n:{"x":1} z:eu]`,
		`{"address":"h:1","meta":{"Addr":"x"}}`:                     "h 1 1 [] map[Addr:x]",
		"":                                                          "id 0 1 [] map[]",
		`{"Addr":"","Metadata":1}`:                                  `"Addr" must be a string that is not empty`,
		`{"Addr":5}`:                                                `"Addr" must be a string that is not empty`,
	} {
		in, err := ParseEndpoint("id", value)
		got := fmt.Sprintf("%s %d %d %v %v", in.Host, in.Port, in.Weight, in.Tags, in.Meta)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
}
