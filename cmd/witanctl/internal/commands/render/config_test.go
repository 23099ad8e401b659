package render

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

func TestConfigIsTakenWholeOrRejected(t *testing.T) {
	for _, tc := range []struct{ extension, source, want string }{
		{".yaml", "templates: [{dest: a}]\n---\n# off\n---\ntemplates: [{dest: b}]\n", "a b"},
		{".yaml", "templates: [{dest: a}]\n---\nother: 1\n", "other"},
		{".yaml", "templates: [{dest: a}]\ntemplates: [{dest: b}]\n", "already defined"},
		{".yaml", "templates: [{dest: a, dest: b}]", "already defined"},
		{".json", "{\n\t\"templates\": [\n\t\t{\"dest\": \"a\"}\n\t]\n}", "a"},
		{".json", "{\"templates\": [{\"keys\": [\"/a\",\n // primary\n\"/b\"]}]}", "line 2: invalid character '/'"},
		{".json", `{"templates": [{"dest": "a"}], "templates": []}`, "already defined"},
		{".toml", "[[templates]]\ndest = 'a'\n[[templates]]\nDest = 'b'\n", "a b"},
		{".toml", "[[templates]]\ndest = 'a'\nDest = 'b'\n", "are the same field"},
	} {
		resources, err := parseConfig(tc.source, tc.extension)
		var dests []string
		for _, r := range resources {
			dests = append(dests, r.Dest)
		}
		if got := strings.Join(dests, " "); err == nil && got != tc.want || err != nil && (len(tc.want) < 4 || !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%q gives %q, %v; want %q", tc.source, got, err, tc.want)
		}
	}
}

func TestConfdConnection(t *testing.T) {
	lookup := func(_ context.Context, _, _, name string) (string, []*net.SRV, error) {
		return "", []*net.SRV{{Target: "of" + name, Port: 1}}, nil
	}
	const all = "nodes = ['http://a:1']\nclient_cakeys = 'ca'\nclient_cert = 'crt'\nclient_key = 'key'\nusername = 'u'\npassword = 'p'\n"
	for _, tc := range []struct {
		file  string
		flags cli.Connection
		want  string
	}{
		{file: all + "basic_auth = true", want: "[http://a:1] ca crt key u:p"},
		{file: all, want: "[http://a:1] ca crt key"},
		{file: all + "backend = 'consul'", want: "[]"},
		{file: all + "basic_auth = true", flags: cli.Connection{Endpoints: []string{"b"}, CAFile: "mine", Username: "me"}, want: "[b] mine crt key me"},
		{file: "nodes = ['a']\nsrv_domain = 'example.com'\nscheme = 'https'", want: "[https://of_etcd._tcp.example.com:1]"},
		{file: "srv_domain = 'example.com'\nsrv_record = '_x._tcp.example.org'", want: "[http://of_x._tcp.example.org:1]"},
	} {
		dir, c := t.TempDir(), tc.flags
		if err := os.WriteFile(filepath.Join(dir, "confd.toml"), []byte(tc.file), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := loadConfdSettings(dir, t.Errorf)
		if err == nil {
			err = s.connect(t.Context(), &c, lookup, t.Logf)
		}
		if got := strings.TrimSpace(fmt.Sprintln(c.Endpoints, c.CAFile, c.CertFile, c.KeyFile, c.Username)); err != nil || got != tc.want {
			t.Errorf("%q gives %q, %v; want %q", tc.file, got, err, tc.want)
		}
	}
}

func TestSrcStaysOneWord(t *testing.T) {
	const file = `/a b/it's "$(echo x)"*`
	for command, want := range map[string]string{
		`printf '[%s]' {{.src}}`:                    "[" + file + "]",
		`printf '[%s]' "-c={{ .src }}" '{{.src}}.'`: "[-c=" + file + "][" + file + ".]",
		`printf '[%s]' "'" \" {{.src}}`:             `[']["][` + file + "]",
	} {
		cmd := exec.Command("sh", "-c", withSrc(command, file))
		cmd.Env = append(os.Environ(), srcVariable+"="+file)
		if got, err := cmd.Output(); string(got) != want {
			t.Errorf("%s printed %q, %v; want %q", command, got, err, want)
		}
	}
}

func TestScriptForATerminal(t *testing.T) {
	vars := variables{"A": "it's", "B": "\x1b[2J"}
	if got, want := vars.script(true), `export A='it'\''s'`+"\n"+`export B=$'\033[2J'`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
