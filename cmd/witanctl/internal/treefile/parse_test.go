package treefile

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

func TestDumpKeepsEveryValue(t *testing.T) {
	pieces := []string{" ", "\n", "\r", "\t", "a", "#", ": ", "- ", "---", "...", "'", `"`, `\`, "null", "1.0", "\x00", "\x7f", "\xff", "\u0085", "\u2028", "\ufeff", "😀", "\x1b", "\u009b", "\u202e"}
	rapid.Check(t, func(t *rapid.T) {
		var file bytes.Buffer
		w, want := NewDumpWriter(&file, V2, "/", rapid.Bool().Draw(t, "yaml")), []Node{{Key: "/a"}, {Key: "/b: #"}}
		for i := range want {
			want[i].Value = strings.Join(rapid.SliceOf(rapid.SampledFrom(pieces)).Draw(t, want[i].Key), "")
			_ = w.Add(want[i])
		}
		_ = w.Finish(0)
		text := file.String()
		got, err := parse(&file, Options{}, rapid.IntRange(1, 200).Draw(t, "piece"))
		if err != nil || cli.Escape(text) != text {
			t.Fatalf("%v\n%q", err, text)
		}
		if diff := cmp.Diff(want, slices.Collect(got.Tree.All())); diff != "" {
			t.Fatalf("%s\n%s", diff, text)
		}
	})
}

// outline returns a tree as "/dir/ /dir/key=value /dir/expires=value(ttl)".
func outline(t *Tree) string {
	var words []string
	for n := range t.All() {
		word := n.Key + "=" + n.Value
		if n.Dir {
			word = n.Key + "/"
		}
		if n.TTL > 0 {
			word += fmt.Sprintf("(%d)", n.TTL)
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

// parseCase reads an input that may begin with a file name and "|".
func parseCase(input string) (*File, error) {
	name, text, named := strings.Cut(input, "|")
	if !named {
		name, text = "-", input
	}
	return Parse(strings.NewReader(text), Options{Name: name})
}

func TestParseAccepts(t *testing.T) {
	for input, want := range map[string]string{
		"a: 1.10":                     "/a=1.10",
		"a: 2001-01-01":               "/a=2001-01-01",
		"a:\nb: ~\nnull: 'null'":      "/a= /b= /null=null",
		"a: 2592000\nb: 1e3\nc: 0x1F": "/a=2592000 /b=1e3 /c=0x1F",
		"a: !!binary /w==":            "/a=\xff",
		"b: &b {a: x}\n<<: *b":        "/a=x /b/ /b/a=x",
		"a: 0\n<<: [{a: 1, b: 1}, {b: 2, c: 2, d: 2}]\nd: 0": "/a=0 /b=1 /c=2 /d=0",
		"---\na: x\n---\n":            "/a=x",
		"---\n# off\n---\na: x":       "/a=x",
		"a/b: 1\na: {c: 2}\na-: 3":    "/a/ /a/b=1 /a/c=2 /a-=3",
		"a/b: {x: 1}\na: {b: {y: 2}}": "/a/ /a/b/ /a/b/x=1 /a/b/y=2",
		"{a: 1}":                      "/a=1",
		`x.yaml|{"a": b}`:             "/a=b",
		`x.yaml|{"a": "\/"}`:          "/a=/",
		`{"a": 12345678901234567890, "b": 2592000, "c": 1.0e2, "d": null}`: "/a=12345678901234567890 /b=2592000 /c=1.0e2 /d=",
		`{"a": "\ud83d\ude00\/\uFFFD"}`:                                    "/a=😀/\ufffd",
		"\ufeff{\"a\":\r\n\ttrue}\r\n":                                     "/a=true",
		"\xff\xfea\x00:\x00 \x00x\x00":                                     "/a=x",
		"[a,b,c,d,e,f,g,h,i,j,k]":                                          "/0=a /1=b /2=c /3=d /4=e /5=f /6=g /7=h /8=i /9=j /10=k",

		"x.json|format: witan-dump/1\nroot: /\nnodes:\nindex: 1":                             "",
		`{"index":1,"nodes":[{"key":"/a/b/c","ttl":5}],"root":"/a","format":"witan-dump/1"}`: "/a/ /a/b/ /a/b/c=(5)",

		// Documents that only resemble an export.
		`[{"key":"color","value":"red"}]`:                "/0/ /0/key=color /0/value=red",
		`[{"key":"/a","value":"b","note":"c"}]`:          "/0/ /0/key=/a /0/note=c /0/value=b",
		`{"action":"deny","node":{"key":"/a"}}`:          "/action=deny /node/ /node/key=/a",
		`{"header":{"size":1},"kvs":["a"],"count":1}`:    "/count=1 /header/ /header/size=1 /kvs/ /kvs/0=a",
		`{"key":"/etc/tls.key","value":1,"message":"m"}`: "/key=/etc/tls.key /message=m /value=1",
	} {
		if file, err := parseCase(input); err != nil {
			t.Errorf("Parse(%q): %v", input, err)
		} else if got := outline(file.Tree); got != want {
			t.Errorf("Parse(%q) = %q, want %q", input, got, want)
		}
	}
}

func TestParseRejects(t *testing.T) {
	const head = "format: witan-dump/1\nroot: /a\n"
	bomb := "a0: &a0 {k: " + strings.Repeat("x", 1e6) + "}\n"
	for i := range 20 {
		bomb += fmt.Sprintf("a%d: &a%[1]d {<<: [*a%d, *a%[2]d]}\n", i+1, i)
	}
	for input, want := range map[string]string{
		" \r\n":                       "empty",
		"x.json| \r\n":                "empty",
		"text":                        "expected a dump",
		"a: 1\nb: \xff":               "line 2: not text",
		"a\x00:\x00":                  "not text",
		"a: 1\na/b: 2":                `line 1: "/a" is a directory and cannot also have a value: line 2 has "/a/b"`,
		"a/b: 1\na: {b: 2}":           `line 2: "/a/b" occurs twice, also in line 1`,
		"a: {b: 1}\nc: 1\na: {d: 2}":  `line 3: "/a" occurs twice, also in line 1`,
		"1: a\n'1': b":                "twice",
		"<<: {a: 1}\n<<: {b: 1}":      `line 2: "<<" occurs twice`,
		"../a: 1":                     "not a valid name",
		"a: &a [*a]":                  "contains itself",
		bomb:                          "excessive aliasing",
		"a: 1\n---\nb: 2":             "line 3: there is more than one document",
		"a: 1\n---\n# off\n---\nb: 2": "line 5: there is more than one document",
		"a: 1\n...\nb: 2":             "line 3",
		"a: 1\nb: !vault x":           "line 2: a value that begins with !",
		"a: {{ b }}":                  "a name must be text",
		"a: 1\nb: 'x\nc: 2":           "begins in line 2",
		"{a: 1, // off\n b: 2}":       "line 1",
		"x.ini|motd = 'Note: hi'":     ".ini is not read",
		"format: witan-dump/9":        "newer witanctl",

		"x.json|{\"host\": \"db1\", // primary\n\"port\": 1}": "line 1: not JSON: invalid character '/'",
		"{\n\"host\": \"db1\",\n/* primary */ \"port\": 1}":   "line 3: not JSON",
		"// settings\n{\"a\": 1}":                             "JSON has no comments",
		"x.JSON|{a: 1}":                                       "not JSON",
		"x.json|a: 1":                                         "not JSON",
		"{\"a\": 1,\n}":                                       "line 2: not JSON",
		"{\"a\": [1,\n]}":                                     "line 2: not JSON",
		"{\"a\":\n\n tru}":                                    "line 3: not JSON",
		"{\"a\": 1\n\"b\": 2}":                                "line 2: not JSON",
		"{\"a\": {\n\"b\": 2}":                                "line 2: not JSON: unexpected end",
		"{\"a\": 1}\n{\"b\": 2}":                              "line 2: there is more than one document",
		`{"a": 1}}`:                                           "not JSON",
		`{"a": 1} "b`:                                         "not JSON",
		`{"db":{"host":"h"},"db":{"port":1}}`:                 `"/db" occurs twice`,
		`{"a": "\ud800"}`:                                     "not Unicode",
		"{\"a\": \"\xe9\"}":                                   "not Unicode",
		`{"a":` + strings.Repeat("[", 20_000):                 "levels",

		head + "nodes: [{key: /a}]":                               "cut short",
		head + "index: 1\nnodes: [{key: /b}]":                     "not below the root",
		head + "index: 1\nnodes: [{key: /a, valeu: x}]":           "valeu",
		head + "index: 1\nnodes: [{key: /a, ttl: -1}]":            "TTL",
		head + "index: 1\nnodes: [{key: /a}, {key: /a}]":          "twice",
		head + "index: 1\nnodes: [{key: /a, value: x, value: y}]": "twice",
		head + "index: 1\nnodes: []\nnodes: []":                   "twice",
		"note: x\n" + head + "index: 1":                           "unknown field",

		`[{"key":"a","flags":0,"value":"?"}]`:                                             "not valid base64",
		`[{"key":"a","value":"YQ=="}]`:                                                    "--plain",
		`[{"key":"a/","flags":0,"value":"YQ=="}]`:                                         "is a directory",
		`[{"key":"a//b","flags":0,"value":""}]`:                                           "cannot be a key",
		`[{"key":"a","flags":0,"value":""},{"key":"a/b","flags":0,"value":""}]`:           "is a directory",
		`[{"key":"a","flags":0,"value":"","namespace":"x"},{"key":"b","namespace":"y"}]`:  "more than one namespace",
		`{"header":{"raft_term":2}}`:                                                      "no keys",
		`{"header":{"raft_term":2},"kvs":[{"key":"YQ=="}],"count":1}`:                     "--keys-only",
		`{"header":{"raft_term":2},"kvs":[{"key":"YQ==","value":"YQ=="}],"more":true}`:    "--limit",
		`{"header":{"raft_term":2},"kvs":[{"key":"/w==","value":"YQ=="}]}`:                "not UTF-8",
		`{"header":{"raft_term":2},"kvs":[{"key":"YQ==","value":"YQ=="},{"key":"L2E="}]}`: "twice",
		`{"action":"get","node":{"key":"/a","modifiedIndex":1}}`:                          "keysOnly",
		`{"action":"delete","node":{"key":"/a","modifiedIndex":1}}`:                       "not the answer to a read",
		`{"errorCode":100,"message":"Key not found","cause":"/a","index":7}`:              "Key not found",
		`{"Root":{"Path":"/","Children":{}}}`:                                             "witanctl import",
	} {
		if _, err := parseCase(input); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%.200q): %.200v; want %q", input, err, want)
		}
	}
}

func TestParseConvertsExports(t *testing.T) {
	for _, c := range []struct {
		format                     Format
		input, root, want, warning string
	}{
		{ConsulExport, `[{"key":"app/","flags":0,"value":""},{"key":"app/bin","flags":7,"value":"/wA="},{"key":"e/","flags":0,"value":""}]`,
			"/", "/app/ /app/bin=\xff\x00 /e/", `flags are not stored (1 key, such as "app/bin")`},
		{ConsulExport, `[{"LockIndex":1,"Key":"a/b","Flags":0,"Value":null,"Session":"","CreateIndex":1,"ModifyIndex":1}]`,
			"/", "/a/ /a/b=", ""},
		{EtcdV3Export, `{"header":{"cluster_id":14841639068965178418,"revision":3,"raft_term":2},"kvs":[
			{"key":"L2EvYg==","create_revision":2,"mod_revision":2,"version":1,"value":"/wA=","lease":0},{"key":"Yw==","version":1,"lease":null}],"count":2}`,
			"/", "/a/ /a/b=\xff\x00 /c=", ""},
		{EtcdV2List, `[{"index":4,"ttl":null,"value":null,"key":"/e","dir":true},{"index":5,"ttl":30,"value":"v","key":"/a/b","dir":false}]`,
			"/", "/a/ /a/b=v(30) /e/", ""},
		{EtcdV2List, `[{"key":null,"value":null,"ttl":null,"dir":true,"index":null}]`, "/", "", ""},
		{EtcdV2Response, `{"action":"get","node":{"dir":true,"nodes":[{"key":"/a","dir":true,"expiration":"2030-01-01T00:00:00Z","ttl":9,"nodes":[
			{"key":"/a/b","value":"\ufffd","expiration":"2030-01-01T00:00:00Z","modifiedIndex":4,"createdIndex":4}]}]}}`,
			"/", "/a/(9) /a/b=\ufffd(1)", "U+FFFD"},
		{EtcdV2Response, `{"action":"get","node":{"key":"/a/b","value":"/wA=","encoding":"base64","nodes":null},"prevNode":null}`, "/a/b", "/a/b=\xff\x00", ""},
		{EtcdV2Node, `{"key":"/a","dir":true,"nodes":[{"key":"/a/b","value":"v","modifiedIndex":4}]}`, "/a", "/a/ /a/b=v", ""},
	} {
		file, err := parseCase(c.input)
		if err != nil {
			t.Errorf("%s: %v", c.input, err)
			continue
		}
		warnings := strings.Join(file.Warnings, "; ")
		if file.Format != c.format || file.Tree.Root != c.root || outline(file.Tree) != c.want || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
			t.Errorf("%s\nis %s at %s: %q, with the warnings %q", c.input, file.Format, file.Tree.Root, outline(file.Tree), warnings)
		}
	}
}

func TestParseEtcdSnapshot(t *testing.T) {
	const key = `"a":{"Path":"/a","Value":"v","ExpireTime":"0001-01-01T00:00:00Z","ACL":"","Children":null}`
	for input, want := range map[string]string{
		"\ufeff" + `{"Root":{"Path":"/","Children":{` + key + `}},"Stats":{"x":1}}`: "/a=v[]",
		`{"Root":{"Path":"/","Children":{"_h":{"Path":"/_h","Value":"v"}}}}`:        `[hidden keys are left out`,
		`{"Root":{"Path":"/","Children":{` + key + "," + key + `}}}`:                "twice",
		`{"Root":{"Path":"/","Children":{}}} {}`:                                    "more than one document",
		"{\"Root\":\n{,}}":                                                          "line 2: not JSON",
		`{"a":1}`:                                                                   "not a JSON snapshot",
	} {
		file, err := ParseEtcdSnapshot(strings.NewReader(input), nil, time.Now())
		got := fmt.Sprint(err)
		if err == nil {
			got = outline(file.Tree) + fmt.Sprint(file.Warnings)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", input, got, want)
		}
	}
}
