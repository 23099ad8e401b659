package treefile

import (
	"fmt"
	"strings"
	"testing"
)

// fileCase is an input as for parseCase. It has either an outline and perhaps a warning, or an error.
type fileCase struct{ input, encoding, want, warning, err string }

// checkFiles also fails if a message contains one of the values that the cases use as passwords.
func checkFiles(t *testing.T, base Options, cases []fileCase) {
	t.Helper()
	for _, c := range cases {
		name, text, _ := strings.Cut(c.input, "|")
		o := base
		o.Name = name
		if c.encoding != "" {
			if err := o.SetEncoding(c.encoding); err != nil {
				t.Fatalf("%s: %v", c.encoding, err)
			}
		}
		file, err := Parse(strings.NewReader(text), o)
		message := fmt.Sprint(err)
		if err == nil {
			message = strings.Join(file.Warnings, "\n")
			if got := outline(file.Tree); got != c.want {
				t.Errorf("%.80q: got %.80q, want %q", c.input, got, c.want)
			}
		}
		want := c.warning + c.err
		if (err == nil) != (c.err == "") || (message == "") != (want == "") || !strings.Contains(message, want) {
			t.Errorf("%.80q: got the message %q, want %q", c.input, message, want)
		}
		if strings.Contains(message, "secret") || strings.Contains(message, "4711") {
			t.Errorf("%.80q: %q shows a value", c.input, message)
		}
	}
}

func TestEncodings(t *testing.T) {
	checkFiles(t, Options{}, []fileCase{
		{input: "a.properties|a=\xb6\xa9", err: "line 1: a name or a value is not UTF-8"},
		{input: "a.properties|\xe9=1", err: "--encoding"},
		{input: "a.properties|# \xe9\na=é", want: "/a=é"},
		{input: "a.properties|# \xe9\na=é", encoding: "utf8", want: "/a=é"},
		{input: "a.properties|# \xe9\na=\\u00e9", want: "/a=é"},
		{input: "a.properties|a=\xb6\xa9", encoding: "GB2312", want: "/a=订"},
		{input: "a.properties|a=\x95\\\nb=1", encoding: "shift_jis", want: "/a=表 /b=1"},
		{input: "a.properties|a=1\nb=\xe9", encoding: "utf-8", err: "line 2: a name or a value is not UTF-8"},
		{input: "a.properties|a=1\nb=\xe9\n", encoding: "gbk", err: "line 2: not text in GBK"},
		{input: "a.properties|\ufeffa=é", encoding: "gbk", want: "/a=é"},
		{input: "a.properties|a=é", encoding: "latin1", want: "/a=Ã©"},
		{input: ".env|A=1 # \xe9\nB=\"\xe9\"", err: "line 2: a name or a value is not UTF-8"},
		{input: ".env|# \xe9\nA=1 # \xe9", want: "/A=1"},
		{input: ".env|\xe9=1", err: "--encoding"},
		{input: ".env|A\x00=\x001\x00", encoding: "utf-16le", want: "/A=1"},
		{input: ".env|\xff\xfeA\x00=\x001\x00", encoding: "utf-16", want: "/A=1"},
		{input: ".env|\xfe\xff\x00A\x00=\x001", encoding: "utf-16", want: "/A=1"},
		{input: "a.properties|A\x00=\x001\x00", encoding: "UTF-16", err: "--encoding utf-16le"},
		{input: "a.yml|a: \x80", encoding: "cp1252", want: "/a=€"},
		{input: "a.yml|a: \x80", err: "--encoding"},
		{input: "a.toml|a = '\x80'", err: "--encoding"},
		{input: "a.jsonc|[\"\x80\",]", err: "--encoding"},
	})
}

func TestReferencesNeedADecision(t *testing.T) {
	checkFiles(t, Options{}, []fileCase{
		{input: ".env|A=a$secret", want: "/A=a$secret", warning: "--expand"},
		{input: ".env|A=$2y$10$secret", want: "/A=$2y$10$secret", warning: "--expand"},
		{input: ".env|A=1\nB=$Ab${", want: "/A=1 /B=$Ab${", warning: "--expand"},
		{input: ".env|A=1\nB='${A}'\nC=\"\\${A}\"", want: "/A=1 /B=${A} /C=${A}"},
		{input: "a.properties|A=1\nB=${A}", want: "/A=1 /B=${A}"},
		{input: ".env|A=1\nB=\"\n${secret}\"", err: `line 2: the value of "B" refers to a variable`},
		{input: ".env|A=${B:-secret}", err: "--expand=false"},
		{input: ".env|A=$${B}", err: "--expand=false"},
		{input: ".env|A=secret$B/\nB=", err: `line 1: the value of "A" refers`},
		{input: ".env|export PATH=$PATH:/bin", err: "--expand=false"},
		{input: ".env|A: $$", want: "/A=$$", warning: "--expand"},
		{input: ".env|A='\nB=$B'\nC=\"\\$C\"\nD=$5 # $D\n#F=$F\nE=$E\nE=$", want: "/A=\nB=$B /C=$C /D=$5 /E=$"},
	})
	checkFiles(t, Options{KeepReferences: true}, []fileCase{{input: ".env|A=1\nB=${A}$A$$", want: "/A=1 /B=${A}$A$$"}})
}

func TestExpand(t *testing.T) {
	t.Setenv("OWN", "the loader's")
	checkFiles(t, Options{Expand: true}, []fileCase{
		{input: ".env|A=1 # c\nB=$A${A}\nexport A=\"${A}2\"", want: "/A=12 /B=11"},
		{input: ".env|A='$X'\nB=\"$A $$A \\$A $5\"", want: "/A=$X /B=$X $A $A $5"},
		{input: ".env|A=\nB=${A-1},${A:-2},${A+3},${A:+4},${X+5},${A?}", want: "/A= /B=,2,3,,,"},
		{input: ".env|A=1\nB=${OWN:-${X:-{$A}}}${A:-$X}", want: "/A=1 /B={1}1"},
		{input: ".env|A=1\nB=${OWN}", err: `line 2: cannot expand "B": no earlier line gives OWN`},
		{input: ".env|A=${B}\nB=${A}", err: "no earlier line"},
		{input: ".env|A=\nB=${A:?secret}", err: "no earlier line"},
		{input: ".env|A=a$secret", err: "single quotes"},
		{input: ".env|A=${secret", err: "not of the form"},
		{input: ".env|A=${secret/a}", err: "not of the form"},
		{input: ".env|A=1" + strings.Repeat("\nA=$A$A", 60), err: "64 MiB"},
		{input: ".env|A=" + strings.Repeat("${X-", 200) + strings.Repeat("}", 200), err: "nested"},
		{input: "a.yml|a: 1", err: "only for .env"},
	})
}

func TestLeasedKeysOfExports(t *testing.T) {
	for _, input := range []string{
		`a.json|[{"Key":"a","Flags":0,"Value":"MQ=="},{"Key":"b","Flags":0,"Value":"MQ==","Session":"s"}]`,
		`a.json|{"header":{"raft_term":2},"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg==","value":"MQ==","lease":7}]}`,
		`a.json|{"header":{"raft_term":"2"},"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg==","value":"MQ==","lease":"7"}]}`,
		`a.json|{"header":{"raft_term":2},"kvs":[{"key":"YQ==","value":"MQ=="},{"key":"Yg==","lease":7.5e+18}]}`,
	} {
		for layout, want := range map[Layout]string{V2: "/a=1", V3: "a=1"} {
			checkFiles(t, Options{Layout: layout}, []fileCase{{input: input, err: `"b" has a lease or a session`}})
			checkFiles(t, Options{Layout: layout, SkipLeased: true}, []fileCase{{input: input, want: want, warning: `skipped (1 key, such as "b")`}})
		}
	}
}

func TestTwoSpellings(t *testing.T) {
	checkFiles(t, Options{}, []fileCase{
		{input: "a.yml|a.b: 1\na: {b: 1}", want: "/a/ /a/b=1 /a.b=1"},
		{input: "a.yml|a.b: 1\na: {b: secret}", want: "/a/ /a/b=secret /a.b=1", warning: `both "a/b" and "a.b" become A_B`},
		{input: "a.yml|_a: 1\n_A: 2", want: "/_A=2 /_a=1"},
		{input: ".env|a=1\nA=2", want: "/A=2 /a=1", warning: "values differ"},
	})
}

func TestJSONWithComments(t *testing.T) {
	checkFiles(t, Options{}, []fileCase{
		{input: "d/AppSettings.Staging.json|//\xe9\r{\"a\": [1.10,], /* \" */ \"b\": \"//,]\",}//", want: "/a/ /a/0=1.10 /b=//,]"},
		{input: "appsettings.json|{/*\n*/\"a\": 1,\n\"a\": 2}", err: "line 3"},
		{input: "a.jsonc|// {}", err: "empty"},
		{input: "a.jsonc|" + strings.Repeat("[", 20_000), err: "levels"},
		{input: "a.json|[1,]", err: "--syntax jsonc"},
		{input: "a.json|[1 // c\n]", err: "--syntax jsonc"},
	})
}

func TestEditedOutputOfEnv(t *testing.T) {
	checkFiles(t, Options{}, []fileCase{
		{input: ".env|# c\r\nexport A='a'\\''b\\' # c\r\nB='a\\'b'", want: `/A=a'b\ /B=a'b`},
		{input: ".env|export A='\\'\nB=\"\nexport C='c'\n\"", want: "/A=\\ /B=\nexport C='c'\n"},
		{input: ".env|export A='a\\'\nb'", want: "/A=a'\nb"},
	})
}

func TestMessagesShowNoValue(t *testing.T) {
	cases := []fileCase{
		{input: "a.yml|a: *secret", err: "begins with *"},
		{input: "a.yml|a: !secret", err: "begins with !"},
		{input: "a.yml|a: !secret phrase", err: "begins with !"},
		{input: ".env|A=1\nX_4711", err: `line 2: there is no "="`},
		{input: ".env|A=1\nsecret==", want: "/A=1 /secret==", warning: "line 2 has no value"},
		{input: "a.json|[secret]", err: "not JSON"},
		{input: "a.jsonc|[\nsecret]", err: "line 2: not JSON"},
		{input: `a.jsonc|["secret\q"]`, err: "column 2"},
		{input: ".env|A=1\nsecret", err: `no "="`},
	}
	for _, text := range []string{"secret", "tsecret", `"secret\u"`, `"secret\x"`, `"\U47110000"`, "04711", "4711_", "4711.", "4711e", "4711-1", "4711e999", "47110000000000000000"} {
		cases = append(cases, fileCase{input: "a.toml|a = " + text, err: "line 1: not TOML"})
	}
	checkFiles(t, Options{}, cases)
}

func TestPastedPEM(t *testing.T) {
	const pem = "-----BEGIN KEY-----\nsecret//a\nsecret/../b\nsecret==\n-----END KEY-----\n"
	checkFiles(t, Options{}, []fileCase{
		{input: "a.properties|key=" + pem, err: "line 5: a name begins with -----"},
		{input: "a.properties|key=\n" + pem, err: "line 2: a name begins with -----"},
		{input: "a.properties|a=1\n#---\nkey=\\\n" + strings.ReplaceAll(pem, "\n", "\r\n  "), err: "line 8: a name begins with -----"},
		{input: "a.properties|#------\nkey=-----BEGIN-----\\n\\\n  a\\n\\\n  -----END-----", want: "/key=-----BEGIN-----\na\n-----END-----"},
		{input: ".env|KEY=" + pem, err: "line 2"},
		{input: "a.yml|key: " + pem, err: "not YAML"},
		{input: "a.toml|key = " + pem, err: "not TOML"},
	})
}

func TestErrorsNamePastedCharacters(t *testing.T) {
	checkFiles(t, Options{}, []fileCase{
		{input: "a.toml|```toml\na = 1", err: "code fence"},
		{input: "a.toml|a =\u00a01", err: "no-break space"},
		{input: "a.yml|a:\n  b:\u00a01\n  c: 2", err: "no-break space"},
		{input: "a.yml|a:\n  b:\u00a0secret", err: "line 2: a no-break space"},
		{input: "a.yml|a: b:\u00a01\nc:\n  'd:\u00a02'", want: "/a=b:\u00a01 /c=d:\u00a02"},
		{input: "a.yml|a:\n\tb: 1", err: "not tabs"},
	})
}

func TestUnfinishedJSONWithComments(t *testing.T) {
	checkFiles(t, Options{}, []fileCase{
		{input: "appsettings.json|{\n\"p\":\"secret\n}\n", err: "line 2: not JSON"},
		{input: "appsettings.json|{\n\"p\":\"secret,\n\"q\":1}\n", err: "line 2: not JSON"},
		{input: "appsettings.json|{\n\"p\":1\n", err: "line 2: not JSON: unexpected end of input"},
		{input: "appsettings.json|{/* \"\n*/\n\"p\":\"/*\",\n\"q\"", err: "line 4: not JSON: unexpected end of input"},
		{input: "appsettings.json|{\n/* c\n\"p\":1}\n", err: "line 2: not JSON"},
	})
}

func TestExpandSuggestsSyntaxOnlyForUnknownFormats(t *testing.T) {
	for o, want := range map[Options]bool{{Name: "a.YAML"}: false, {Name: "a.properties"}: false, {Syntax: "yaml"}: false, {Name: "-"}: true} {
		o.Expand = true
		_, err := Parse(strings.NewReader("a=1"), o)
		if err == nil || strings.Contains(err.Error(), "--syntax env") != want {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

func TestAdviceForEnvFiles(t *testing.T) {
	checkFiles(t, Options{Expand: true}, []fileCase{
		{input: ".env|A=\xe9", err: "windows-1252"},
		{input: ".env|#\xd6\xd0\nA=\xc4\xa3\xca\xbd", want: "/A=ģʽ"},
		{input: ".env|#\xd6\xd0\nA=é", encoding: "utf-8", want: "/A=é"},
		{input: ".env|#\xd6\xd0\nA=1", want: "/A=1"},
		{input: ".env|U=$secret:$PORT", err: "NAME=value on an earlier line"},
		{input: ".env|a=1\nA=2", want: "/A=2 /a=1", warning: "--prune"},
	})
}
