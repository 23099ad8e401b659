package service

import (
	"fmt"
	"strings"
	"testing"
)

const drained = `{"address":"a:1","weight":0,"tags":["x"],"meta":{"k":"v","l":"w"}}`

func TestRegistration(t *testing.T) {
	for _, tt := range []struct{ body, first, stored, renewed string }{
		{"a:1\n", "a:1", drained, drained},
		{"", "id", drained, drained},
		{"id", "id", "", ""},
		{"a:1", "a:1", ` { "address": "a:1" }`, ` { "address": "a:1" }`},
		{"http://b/?c=d&e=f", "http://b/?c=d&e=f", "a:1", "http://b/?c=d&e=f"},
		{"[::1]:80", "[::1]:80", `{"weight":0}`, `{"address":"[::1]:80","weight":0}`},
		{`{"weight":3,"tags":null}`, `{"address":"id","weight":3}`, drained, drained},
		{`{"tags":[],"meta":{"m":""}}`, `{"address":"id","weight":1,"meta":{"m":""}}`, drained, `{"address":"a:1","weight":0,"meta":{"m":""}}`},
		{`{"address":"host=db"}`, "host=db", "a:1", "host=db"},
		{`{"address":"{"}`, `{"address":"{","weight":1}`, "a:1", `{"address":"{","weight":1}`},
	} {
		first, renewal, err := ParseRegistration("id", tt.body)
		if first != tt.first || err != nil {
			t.Errorf("%q registers %q, %v; want %q", tt.body, first, err, tt.first)
		}
		if got, err := renewal.Apply("id", tt.stored); got != tt.renewed || err != nil {
			t.Errorf("%q makes %q of %q, %v; want %q", tt.body, got, tt.stored, err, tt.renewed)
		}
	}
	for body, want := range map[string]string{
		"10.0.0.5:99999": "valid host", "10.0.0.5:80 # web": "valid host",
		"value=a:1": "form", "a:1&ttl=60": "form", `"a:1"`: "quotes", `'{}'`: "quotes", `["a:1"]`: "no object", "null": "no object",
		"a:1\nb:1": "control", `{"address":"a\u0000"}`: "control", "\xff": "UTF-8", "{\"address\":\"\xff\"}": "UTF-8",
		`{"meta":{"k":"1","k":"2"}}`: `"k" is given twice`, `{"weight":0,"weight":1}`: "twice", `{"tags":["a\ud83d"]}`: "surrogate",
		`{"weight":256}`: "256", `{"addr":"a"}`: "unknown field", "{": "not valid JSON", strings.Repeat("a", MaxValueBytes+1): "longer",
	} {
		if _, _, err := ParseRegistration("id", body); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.40q: %v, want %s", body, err, want)
		}
	}
}

func TestPatch(t *testing.T) {
	for body, want := range map[string]string{
		`{}`:                          drained,
		`{"meta":{"k":null,"m":"n"}}`: `{"address":"a:1","weight":0,"tags":["x"],"meta":{"l":"w","m":"n"}}`,
		`{"tags":["y"],"meta":null}`:  `{"address":"a:1","weight":0,"tags":["y"]}`,
		`{"address":null,"weight":null,"tags":null,"meta":null}`: "id",
	} {
		patch, err := ParsePatch(body)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := patch.Apply("id", drained); got != want || err != nil {
			t.Errorf("%s: %q, %v; want %q", body, got, err, want)
		}
	}
	for body, want := range map[string]string{
		"": "JSON object", "null": "JSON object", "weight=0": "JSON object", `{"wieght":null}`: "unknown field", `{"weight":-1}`: "-1",
		`{"meta":{"k":"1","k":null}}`: `"k" is given twice`, `{"meta":{"k":"\ud83d"}}`: "surrogate", "{\"address\":\"\xff\"}": "UTF-8",
		`{"meta":{"k":1}}`: "object of strings", `{"tags":["a b"]}`: "tag", `{"address":"a\nb"}`: "control",
	} {
		if _, err := ParsePatch(body); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", body, err, want)
		}
	}
	half := strings.Repeat("a", MaxValueBytes/2)
	patch, _ := ParsePatch(`{"meta":{"k":"` + half + `"}}`)
	if _, err := patch.Apply("id", half); !strings.Contains(fmt.Sprint(err), "longer") {
		t.Errorf("a result above the limit: %v", err)
	}
}

func TestDownReportReplacesOnlyShownText(t *testing.T) {
	_, outage, err := ParseDownReport("{\"reason\":\"a\\ud83d\",\"output\":\"b\xff\"}")
	if err != nil || outage.Reason != "a\ufffd" || outage.Output != "b\ufffd" {
		t.Errorf("got %+v, %v", outage, err)
	}
	for fields, want := range map[string]string{
		`"reason":"b"`: "twice", `"meta":{"k":"1","k":"2"}`: "twice", `"meta":{"k":"\ud83d"}`: "surrogate", "\"meta\":{\"k\":\"\xff\"}": "UTF-8",
	} {
		registration, _, err := ParseDownReport(`{"reason":"a",` + fields + `}`)
		if err == nil {
			_, _, err = ParseRegistration("id", registration)
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", fields, err, want)
		}
	}
}

func TestStoredValueMayRepeatAName(t *testing.T) {
	in, err := Parse("id", `{"meta":{"k":"1","k":"2\ud83d"}}`)
	if err != nil || in.Meta["k"] != "2\ufffd" {
		t.Errorf("got %+v, %v", in, err)
	}
}
