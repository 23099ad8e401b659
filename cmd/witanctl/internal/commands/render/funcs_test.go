package render

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"text/template"
)

func TestFunctions(t *testing.T) {
	values := map[string]string{"/s/a": "z", "/s/b/x": `{"ip":"h","ports":[80]}`, "/s/b-c": "y", "/s/b/y": "2", "/sx": ""}
	r := resource{Src: filepath.Join(t.TempDir(), "t")}
	for source, want := range map[string]string{
		`{{getv "/s/a/"}} {{getv "/no" "d"}} [{{getv "/sx" "d"}}]`:    "z d []",
		`{{exists "/s/a"}} {{exists "/s"}} {{(get "s/a").Key}}`:       "true false /s/a",
		`{{gets "/s/*"}} {{getvs "/s/*"}} {{gets "/no/*"}}`:           "[{/s/a z} {/s/b-c y}] [y z] []",
		`{{getvs "/*/?/y"}} {{getvs "/s/a"}} {{len getallkvs}}`:       "[2] [z] 5",
		`{{ls "/s"}} {{lsdir "/s/"}} {{ls "/"}} {{ls "/s/a"}}`:        "[a b b-c] [b] [s sx] [a]",
		`{{with json (getv "/s/b/x")}}{{.ip}}{{.ports}}{{end}}`:       "h[80]",
		`{{parseYAML "a: [1]" | toJSON}} {{map "a" 1 | toYAML}}`:      "{\"a\":[1]} a: 1\n",
		`{{join (split "ccc,a,bb" "," | sortByLength | reverse) ""}}`: "cccbba",
		`{{seq 1 (add 1 (atoi (getv "/s/b/y")))}}`:                    "[1 2 3]",
		`{{base64 "hi"}} {{base64Decode "aGk="}}`:                     "aGk= hi",
		`{{getenv "NO_SUCH_VARIABLE" "d"}}`:                           "d",
		`{{lookupIPV4 "127.0.0.1"}} {{lookupIPV6 "127.0.0.1"}}`:       "[127.0.0.1] []",

		`{{$m := createMap}}{{$m.Set "a" 1}}{{$m.Set "b" 2}}{{$m.Remove "b"}}{{$m.Get "a"}} {{toJSON $m}}`:  `1 {"a":1}`,
		`{{$s := createSet}}{{$s.Append 2}}{{$s.Append 1}}{{$s.Append "2"}}{{toJSON $s}} {{$s.Contains 1}}`: `["1","2"] true`,
		`{{$s := createSet}}{{$s.Append "a"}}{{toYAML $s}}{{$s.Remove "a"}}{{toJSON $s}}`:                   "- a\n[]",
		`{{map "a" 1 | mapValue "a"}} [{{map "a" 1 | mapValue "b" | mapValue "c"}}]`:                        "1 []",
		`{{(index (sortByLength getallkvs) 0).Key}} {{parseInt ""}} {{parseFloat ""}}`:                      "/sx 0 0",

		`{{(json "{\"n\":2592000}").n}} {{jsonArray "[1.5,80,-1e6,0.00001,1e30]"}}`:              "2592000 [1.5 80 -1000000 0.00001 1e+30]",
		`{{parseJSON "[9007199254740993,123456789012345678901]"}}`:                               "[9007199254740993 123456789012345678901]",
		`{{range jsonArray "[2592000,9007199254740993]"}}{{printf "%.0f %v " . .}}{{end}}`:       "2592000 2592000 9007199254740993 9007199254740993 ",
		`{{$n := parseJSON "2592000"}}{{gt $n 1.0}} {{toJSON $n}} {{toYAML $n}}`:                 "true 2592000 2592000\n",
		`{{printf "%T" (parseJSON "80")}} {{parseFloat "2592000"}} {{parseYAML "a: 2592000.0"}}`: "float64 2592000 map[a:2592000]",
		`{{parseYAMLArray "---\n[1]\n---\n# off"}} {{parseYAML ""}} {{json "null"}}`:             "[1] <no value> map[]",
		`{{parseYAML "a: 1\n---\nb: 2"}}`:                                                        "error",
		`{{json "{} {}"}}`:                                                                       "error",

		"\ufeffa\r\n":   "a\r\n",
		"\xff\xfea\x00": "a",
		"Latin-1: \xe9": "Latin-1: \xe9",

		`{% if exists("/sx") %}a{% endif %}`: "error",
		`{{.s_a}}`:                           "error",
		`{{getv "/no"}}`:                     "error",
		`{{gets "/no/["}}`:                   "error",
		`{{json "{"}}`:                       "error",
		`{{div 1 0}}`:                        "error",
		`{{map "a"}}`:                        "error",
		`{{seq 0 2000000000}}`:               "error",
	} {
		if err := os.WriteFile(r.Src, []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := r.render(t.Context(), values)
		if err != nil {
			got = []byte("error")
		}
		if string(got) != want {
			t.Errorf("%s gives %q (%v), want %q", source, got, err, want)
		}
	}
}

func TestErrorsQuoteNoValue(t *testing.T) {
	r := resource{Src: filepath.Join(t.TempDir(), "t")}
	for _, tt := range []struct{ action, value, want string }{
		{`atoi $v`, "secret", "not an integer"},
		{`parseInt $v`, "47114711471147114711", "out of range"},
		{`parseFloat $v`, "secret", "not a number"},
		{`parseBool $v`, "secret", "not true or false"},
		{`parseYAML $v`, "a: 1\nb: *secret", "not valid YAML (line 2, column 4)"},
		{`parseYAML $v`, "a: !!int secret", "not valid YAML"},
		{`parseYAML $v`, "secret: 1\nsecret: 2", "(line 2, column 1)"},
		{`parseYAML $v`, "a: 1\n---\nb: secret", "more than one"},
		{`parseYAMLArray $v`, "secret", "not a YAML list"},
		{`json $v`, `{"a": secret}`, "not a JSON object (byte 7)"},
		{`jsonArray $v`, "4711", "not a JSON array"},
		{`range $v}}{{end`, "a\nsecret", "range can't iterate"},
		{`eq (json $v) (json $v)`, `{"a": "secret"}`, "non-comparable"},
	} {
		if err := os.WriteFile(r.Src, []byte("{{$v := getv `/v`}}\n{{"+tt.action+"}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := r.render(t.Context(), map[string]string{"/v": tt.value})
		got := fmt.Sprint(err)
		quotes := strings.Contains(got, "secret") || strings.Contains(got, "4711")
		if quotes || !strings.Contains(got, "t:2:") || !strings.Contains(got, tt.want) {
			t.Errorf("%s of %q: got %q, want %q", tt.action, tt.value, got, tt.want)
		}
	}
}

func TestFunctionsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../../docs/templates.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, funcs := range []template.FuncMap{generalFuncs(), resource{}.keyFuncs(nil), dnsFuncs(t.Context())} {
		for name := range funcs {
			if !strings.Contains(string(page), "`"+name+"`") && !strings.Contains(string(page), "`"+name+" ") {
				t.Errorf("docs/templates.md lacks %s", name)
			}
		}
	}
}

func TestListOrder(t *testing.T) {
	values := map[string]string{"/gap/1": "", "/gap/10": "", "/gap/2": ""}
	for i := range 11 {
		values[fmt.Sprint("/list/", i)], values[fmt.Sprint("/maps/", i, "/name")] = fmt.Sprint(i), fmt.Sprint(i)
	}
	const byIndex, asText = "0 1 2 3 4 5 6 7 8 9 10 ", "0 1 10 2 3 4 5 6 7 8 9 "
	src := filepath.Join(t.TempDir(), "t")
	for source, want := range map[string][2]string{ // as a template of ours, and of confd's
		`{{range ls "/list"}}{{.}} {{end}}`:                {byIndex, asText},
		`{{range lsdir "/maps"}}{{.}} {{end}}`:             {byIndex, asText},
		`{{range gets "/list/*"}}{{.Value}} {{end}}`:       {byIndex, asText},
		`{{range gets "/*/*/name"}}{{.Value}} {{end}}`:     {byIndex, asText},
		`{{range ls "/list" | sortByLength}}{{.}} {{end}}`: {byIndex, byIndex},
		`{{range getvs "/list/*"}}{{.}} {{end}}`:           {asText, asText}, // by value
		`{{ls "/gap"}}`:                                    {"[1 10 2]", "[1 10 2]"},
	} {
		if err := os.WriteFile(src, []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		for i, r := range []resource{{Src: src}, {Src: src, confd: true}} {
			if got, err := r.render(t.Context(), values); string(got) != want[i] {
				t.Errorf("%s (confd: %t) gives %q (%v), want %q", source, r.confd, got, err, want[i])
			}
		}
	}
}
