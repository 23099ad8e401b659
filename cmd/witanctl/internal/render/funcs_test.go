package render

import (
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

func TestFunctionsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/templates.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, funcs := range []template.FuncMap{generalFuncs(), keyFuncs(nil), dnsFuncs(t.Context())} {
		for name := range funcs {
			if !strings.Contains(string(page), "`"+name+"`") && !strings.Contains(string(page), "`"+name+" ") {
				t.Errorf("docs/templates.md lacks %s", name)
			}
		}
	}
}
