package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestSystemdComments uses the values that systemd 252 passed to a process for these lines of an
// EnvironmentFile.
func TestSystemdComments(t *testing.T) {
	for _, tt := range []struct{ inFile, passed, value string }{
		{`new  // remark`, `new  // remark`, `new`},
		{`"new"  // remark`, `new// remark`, `new`},
		{`"v3"   #r`, `v3#r`, `v3`},
		{`v3   #r`, `v3   #r`, `v3`},
		{`'single' # remark`, `single# remark`, `single`},
		{`"http://10.0.0.1:2379"   // url`, `http://10.0.0.1:2379// url`, `http://10.0.0.1:2379`},
		{`http://10.0.0.1:2379   # url`, `http://10.0.0.1:2379   # url`, `http://10.0.0.1:2379`},
		{`"http://10.0.0.1:2379,http://127.0.0.1:2379"# glued`, `http://10.0.0.1:2379,http://127.0.0.1:2379# glued`, `http://10.0.0.1:2379,http://127.0.0.1:2379`},
		{`"a=http://10.0.0.1:2380,b=http://10.0.0.2:2380" // all`, `a=http://10.0.0.1:2380,b=http://10.0.0.2:2380// all`, `a=http://10.0.0.1:2380,b=http://10.0.0.2:2380`},
		{`  # nothing`, `# nothing`, ``},
		{`""  // empty`, `// empty`, ``},
		{`"x"` + "\t// tab", `x// tab`, `x`},
		{`new // remark with "quotes" in it`, `new // remark with "quotes" in it`, `new`},
		{`"new"  // it's so`, `new// it's so`, `new`},
		{`"new"//glued`, `new//glued`, `new`},
	} {
		if value, _ := cleanValue("x", flagSpec{name: "initial-cluster-token"}, tt.passed); value != tt.value {
			t.Errorf("%s in a file arrives as %s and is read as %q, want %q", tt.inFile, tt.passed, value, tt.value)
		}
	}
}

// TestSystemdCommentsAfterPaths is TestSystemdComments for paths, which may contain the markers.
func TestSystemdCommentsAfterPaths(t *testing.T) {
	for _, tt := range []struct{ inFile, passed, value string }{
		{`"/srv/etcd/default.etcd"      #数据目录`, `/srv/etcd/default.etcd#数据目录`, `/srv/etcd/default.etcd`},
		{`"/srv/etcd"   #r`, `/srv/etcd#r`, `/srv/etcd`},
		{`"/srv/etcd"   //the data`, `/srv/etcd//the data`, `/srv/etcd`},
		{`"/srv/etcd/"  //数据`, `/srv/etcd///数据`, `/srv/etcd/`},
		{`"/srv/etcd"  #1st disk`, `/srv/etcd#1st disk`, `/srv/etcd`},
		{`"/srv/etcd"  #see /etc/fstab`, `/srv/etcd#see /etc/fstab`, `/srv/etcd`},
		{`""  #unused`, `#unused`, `default.etcd`},
	} {
		byVariable, _ := parse(t, nil, []string{"ETCD_DATA_DIR=" + tt.passed})
		byFlag, _ := parse(t, []string{"--data-dir=" + tt.passed}, nil)
		if byVariable.DataDir != tt.value || byFlag.DataDir != tt.value {
			t.Errorf("%s in a file is read as %q, and through a flag as %q, want %q", tt.inFile, byVariable.DataDir, byFlag.DataDir, tt.value)
		}
	}
}

// A member must find its data again, even in a directory whose name looks like it has a comment.
func TestExistingPathIsKept(t *testing.T) {
	for _, name := range []string{"etcd#data", "/my data"} {
		dir := t.TempDir() + "/" + name
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{dir, dir + "/new"} {
			if c, _ := parse(t, []string{"--data-dir", path}, nil); c.DataDir != path {
				t.Errorf("%q is read as %q", path, c.DataDir)
			}
		}
	}
}

func TestDoubleSlashInPathsIsKept(t *testing.T) {
	for name, value := range map[string]string{
		"audit-log":      "/var/log//audit.log",
		"backup-dir":     "/var//backups",
		"backup-to":      "s3://bucket//witan?endpoint=http://s3.example",
		"discovery":      "https://d.example//token",
		"peer-cert-file": "/etc/ssl//peer.pem",
		"trace-endpoint": "http://otel.example//v1/traces",
	} {
		c, _ := parse(t, []string{"--" + name, value}, nil)
		if got := newParser(&c).set.Lookup(name).Value.String(); got != value {
			t.Errorf("--%s %s is read as %s", name, value, got)
		}
	}
}

func TestWarningsHidePasswords(t *testing.T) {
	file := filepath.Join(t.TempDir(), "witan.yml")
	if err := os.WriteFile(file, []byte("discovery-proxy: http://u:secret@old:3128"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, warnings := parse(t, []string{"--config-file", file}, []string{`ETCD_DISCOVERY_PROXY="http://u:secret@new:3128" # office`})
	if text := strings.Join(warnings, "\n"); strings.Contains(text, "secret") || strings.Count(text, "u:xxxxx@") != 4 {
		t.Errorf("warnings:\n%s", text)
	}
}

func TestCutComment(t *testing.T) {
	for _, tt := range []struct {
		in, rest, comment string
		path              bool
	}{
		{"http://h:1", "http://h:1", "", false},
		{"http://h:1 // see http://g // there", "http://h:1", "// see http://g // there", false},
		{"a=http://h:1, b=http://g:2", "a=http://h:1, b=http://g:2", "", false},
		{"  // nothing but a comment", "", "// nothing but a comment", false},
		{" spaces stay ", " spaces stay ", "", false},
		{"", "", "", false},
		{"unix:///run/a.sock", "unix:///run/a.sock", "", false},
		{"file:///a", "file:///a", "", false},
		{"http://h:1,unixs:///run//a.sock, unix://b:1", "http://h:1,unixs:///run//a.sock, unix://b:1", "", false},
		{`"unix:///run//a.sock"`, `"unix:///run//a.sock"`, "", false},
		{"a=unix:////run/a.sock// the socket", "a=unix:////run/a.sock", "// the socket", false},
		{"unix:///run/a.sock#socket", "unix:///run/a.sock", "#socket", false},
		{"unix:///run/a.sock,http://h:1//both", "unix:///run/a.sock,http://h:1", "//both", false},
		{"jwt,priv-key=/etc//key.pem,ttl=5m", "jwt,priv-key=/etc//key.pem,ttl=5m", "", false},
		{"2000#ms", "2000", "#ms", false},
		{"/var/lib/etcd// the data", "/var/lib/etcd", "// the data", true},
		{"/var/lib/etcd # the data", "/var/lib/etcd", "# the data", true},
		{"//srv/etcd", "//srv/etcd", "", true},
		{"//", "//", "", true},
		{"/var//lib", "/var//lib", "", true},
		{"/var///lib//", "/var///lib//", "", true},
		{"/var/disk#1", "/var/disk#1", "", true},
		{"/var/disk#a/etcd", "/var/disk#a/etcd", "", true},
		{"https://d/v2/keys/t#token", "https://d/v2/keys/t", "#token", true},
		{"https://d/v2/keys//token", "https://d/v2/keys//token", "", true},
	} {
		rest, comment := cutComment(tt.in, tt.path)
		if rest != tt.rest || comment != tt.comment {
			t.Errorf("cutComment(%q) = %q, %q, want %q, %q", tt.in, rest, comment, tt.rest, tt.comment)
		}
	}
}

// TestTrailingComments uses the environment file of a published operations guide, passed as variables and,
// as in CentOS's unit, as flags.
func TestTrailingComments(t *testing.T) {
	c, warnings := parse(t, []string{"--name=etcd_node1// this member's name", "--data-dir", "/var/lib/etcd  // its data"}, []string{
		"ETCD_NAME=etcd_node1// this member's name",
		"ETCD_LISTEN_CLIENT_URLS=http://10.0.0.1:2379,http://127.0.0.1:2379// for clients",
		`ETCD_ADVERTISE_CLIENT_URLS="http://10.0.0.1:2379"`,
		"ETCD_ELECTION_TIMEOUT=2000 # ms",
		"ETCD_INITIAL_CLUSTER_TOKEN=// nothing",
		"ETCD_BACKUP_DIR=ignored",
		"WITAN_BACKUP_DIR=/disk#1",
	})
	want := []string{
		`--name: "// this member's name" is taken for a comment and cut off; its value is "etcd_node1"`,
		`--data-dir: "// its data" is taken for a comment and cut off; its value is "/var/lib/etcd"`,
		`environment variable ETCD_ADVERTISE_CLIENT_URLS: the quotes around "http://10.0.0.1:2379" are taken off`,
		`environment variable ETCD_ELECTION_TIMEOUT: "# ms" is taken for a comment and cut off; its value is "2000"`,
		`environment variable ETCD_LISTEN_CLIENT_URLS: "// for clients" is taken for a comment and cut off; its value is "http://10.0.0.1:2379,http://127.0.0.1:2379"`,
		`environment variable ETCD_INITIAL_CLUSTER_TOKEN: "// nothing" is taken for a comment and cut off; its value is ""`,
		`environment variable WITAN_BACKUP_DIR: "/disk#1" has a # in it, which stays; if a comment begins there, remove it`,
		`environment variable ETCD_BACKUP_DIR is not known and has no effect; did you mean WITAN_BACKUP_DIR?`,
	}
	if diff := cmp.Diff(want, warnings); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
	if c.Name != "etcd_node1" || c.DataDir != "/var/lib/etcd" || c.Election != 2000 || c.Token != "etcd-cluster" {
		t.Errorf("name %q, data directory %q, election timeout %d, token %q", c.Name, c.DataDir, c.Election, c.Token)
	}
	if diff := cmp.Diff(List{"http://10.0.0.1:2379", "http://127.0.0.1:2379"}, c.ListenClient); diff != "" {
		t.Errorf("client URLs (-want +got):\n%s", diff)
	}
}
