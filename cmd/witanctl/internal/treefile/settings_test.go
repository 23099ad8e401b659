package treefile

import (
	"fmt"
	"strings"
	"testing"
)

func TestSettingsArriveAsTheirProgramsReadThem(t *testing.T) {
	t.Setenv("OWN", "the loader's")
	for input, want := range map[string]string{
		"a.properties|a.b=1\na.b.c : 2 \nd 3\ne\n! f=1":      "/a.b=1 /a.b.c=2  /d=3 /e=",
		"a.properties|a=${OWN} ${a} ${\nb=1\nb=2 # c":        "/a=${OWN} ${a} ${ /b=2 # c",
		"a.properties|a=1,\\\r\n  #2\r\nb\\\n c \\\n = 3\\":  "/a=1,#2 /bc=3",
		"a.properties|# c\\\na=\\\\\nb\\ \\:=\\t":            "/a=\\ /b :=\t",
		`a.properties|a=é\u00e9\uD83D\ude00\\ud83d`:          `/a=éé😀\ud83d`,
		"a.properties|#---\na=1\n#---\n# c\n#---\nb=2\n#---": "/a=1 /b=2",

		".env|A=$OWN\nB=\"$$ ${\"\nC='$A'":                  "/A=$OWN /B=$$ ${ /C=$A",
		`.env|A="\$a\\$b\n\""` + "\nB='\\$a\\n'":            "/A=$a\\$b\n\" /B=\\$a\\n",
		".env|A= # c\nB=1\t# c # d\nC=\"1 # 2\" # c\nD=a#b": "/A= /B=1 /C=1 # 2 /D=a#b",
		".env|A=\"1\r\nB=2\t# c\r\n\"\r\nC=1\r\nC=a b":      "/A=1\nB=2\t# c\n /C=a b",
		"d/.env.production|\ufeff# c\n\nexport A = b: c":    "/A=b: c",

		"a.toml|[\"a.b\"]\nc.d = '${OWN}'":                 "/a.b/ /a.b/c/ /a.b/c/d=${OWN}",
		"a.toml|[[a]]\nb = [1_000, 0x1f, true]":            "/a/ /a/0/ /a/0/b/ /a/0/b/0=1000 /a/0/b/1=31 /a/0/b/2=true",
		"a.toml|a = 1.0\nb = 2592000.5\nc = 1e99\nd = inf": "/a=1.0 /b=2592000.5 /c=1e+99 /d=inf",
		"a.toml|a = 2001-02-03\nb = 04:05:06.7":            "/a=2001-02-03 /b=04:05:06.7",
		"a.toml|a = 2001-02-03 04:05:06":                   "/a=2001-02-03T04:05:06",
		"a.toml|a = 2001-02-03T04:05:06-07:00":             "/a=2001-02-03T04:05:06-07:00",

		// JSON and YAML load under these names too.
		".env.production|a:\n  b: c=d": "/a/ /a/b=c=d",
		".env.yaml|a=b: c":             "/a=b=c",
		`.env|{"a": 1}`:                "/a=1",
		`a.toml|["a"]`:                 "/0=a",
	} {
		if file, err := parseCase(input); err != nil {
			t.Errorf("%q: %v", input, err)
		} else if got := outline(file.Tree); got != want {
			t.Errorf("%q: got %q, want %q", input, got, want)
		}
	}
}

func TestSettingsErrorsShowNoValue(t *testing.T) {
	for input, want := range map[string]string{
		".env|A=1\nB=\"secret":           `line 2: the value of "B" does not end`,
		`.env|A="a"secret`:               "closing quote",
		"Pipfile|[a]\nb=1":               "--syntax",
		".env|A=1\n$B=secret":            `line 2: unexpected character "$"`,
		".env|=secret":                   "no name",
		".env|# A=1":                     "empty",
		"a.properties|a=\\\n1\n=secret":  "line 3: not a property",
		`a.properties|a=c:\users\secret`: "line 1: not a property",
		"a.toml|a = 1\na = 'secret'":     "line 2: not TOML",
		"m: {'https://a': secret}":       `"https://a" in "/m" has "//"`,
		"a.properties|a//b=secret":       "rename it",
		"a.toml|'a//' = 'secret'":        "rename it",
		"A=secret":                       "--syntax",
	} {
		if _, err := parseCase(input); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v, want %q", input, err, want)
		}
	}
}

func TestWarningsOfChangedNames(t *testing.T) {
	for input, want := range map[string]string{
		"m: {/api/: 1}":       `becomes "api"`,
		"/a/b: 1\nc/d: 2":     "[]",
		".env|http_proxy=a":   `"http_proxy" as HTTP_PROXY`,
		".env|a=1\nA=1":       `both "A" and "a"`,
		".env|A=`a`":          "backticks",
		".env|_A=a":           `not pass "_A"`,
		".env|A=a#b":          `keeps its "#"`,
		".env|A='a#b'\nB= #c": "[]",
	} {
		if file, err := parseCase(input); err != nil {
			t.Errorf("%q: %v", input, err)
		} else if got := fmt.Sprint(file.Warnings); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", input, got, want)
		}
	}
}

func TestDocumentIsPicked(t *testing.T) {
	const list = " (1: line 2, begins with \"a\"; 2: line 8, spring.profiles \"prod\")"
	for name, text := range map[string]string{
		"a.yml":        "---\na: 1\nb: 2\nc: 3\n---\n# empty\n---\nspring.profiles: prod\n---\n",
		"a.properties": "#---\na=1\nb=2\nc=3\n#---\n\n!---\nspring.profiles=prod\n#---\n",
	} {
		for number, want := range []string{"--document N" + list, "/a=1 /b=2 /c=3", "/spring.profiles=prod", "only 2 documents" + list} {
			for _, pieceBytes := range []int{1, yamlPieceBytes} {
				file, err := parse(strings.NewReader(text), Options{Name: name, Document: number}, pieceBytes)
				if err == nil && outline(file.Tree) != want || err != nil && !strings.HasSuffix(err.Error(), want) {
					t.Errorf("%s, document %d, pieces of %d: got %v, %v, want %q", name, number, pieceBytes, file, err, want)
				}
			}
		}
	}
}
