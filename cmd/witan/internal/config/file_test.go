package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// writeFile makes a configuration file in the current directory.
func writeFile(t *testing.T, content string) {
	t.Helper()
	if err := os.WriteFile("witan.yml", []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestFilePrecedence sets the name in more and more sources.
func TestFilePrecedence(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "name: file\n")
	fromFile := []string{"--config-file", "witan.yml"}
	for _, tt := range []struct {
		name      string
		args, env []string
		want      string
	}{
		{"default", nil, nil, "default"},
		{"file", fromFile, nil, "file"},
		{"file named by etcd's variable", nil, []string{"ETCD_CONFIG_FILE=witan.yml"}, "file"},
		{"file named by our variable", nil, []string{"WITAN_CONFIG_FILE=witan.yml", "ETCD_CONFIG_FILE=none"}, "file"},
		{"etcd's variable", fromFile, []string{"ETCD_NAME=etcd"}, "etcd"},
		{"our variable", fromFile, []string{"ETCD_NAME=etcd", "WITAN_NAME=own"}, "own"},
		{"flag", append(fromFile, "--name=flag"), []string{"ETCD_NAME=etcd", "WITAN_NAME=own"}, "flag"},
		{"a flag that says the default", append(fromFile, "--name=default"), nil, "default"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if c, _ := parse(t, tt.args, tt.env); c.Name != tt.want {
				t.Errorf("name = %q, want %q", c.Name, tt.want)
			}
		})
	}
}

// TestFileForms writes the same settings in different ways.
func TestFileForms(t *testing.T) {
	t.Chdir(t.TempDir())
	want, _ := parse(t, []string{
		"--name=1", "--debug", "--heartbeat-interval=100", "--listen-client-urls=http://a:1,http://b:2", "--backup-interval=1h",
		"--advertise-client-urls=http://a:1", "--strict-reconfig-check=false", "--proxy=off",
	}, nil)
	for name, content := range map[string]string{
		"lists": `
name: 1
debug: true
heartbeat-interval: 100
listen-client-urls: [http://a:1, "http://b:2"]
advertise-client-urls:
- http://a:1
strict-reconfig-check: false
proxy: off
backup-interval: 1h`,
		"text": `
name: "1"
debug: 'true'
heartbeat-interval: '100'
listen-client-urls: http://a:1,http://b:2
advertise-client-urls: http://a:1
strict-reconfig-check: "false"
proxy: "off"
backup-interval: 60m`,
		"nothing said": `
# null leaves a setting alone
name: 1
data-dir:
initial-cluster: ~
initial-cluster-token: null
peer-transport-security:
debug: True
listen-client-urls: &urls [http://a:1, http://b:2]
advertise-client-urls: http://a:1
strict-reconfig-check: FALSE
backup-interval: 3600s`,
		"JSON": `{"name": "1", "debug": true, "heartbeat-interval": 100, "listen-client-urls": ["http://a:1", "http://b:2"],
"advertise-client-urls": "http://a:1", "strict-reconfig-check": false, "backup-interval": "1h"}`,
		"alias": `
name: 1
debug: true
listen-client-urls: [&a http://a:1, http://b:2]
advertise-client-urls: *a
strict-reconfig-check: false
backup-interval: 1h0m`,
	} {
		t.Run(name, func(t *testing.T) {
			writeFile(t, content)
			c, warnings := parse(t, []string{"--config-file=witan.yml"}, nil)
			if diff := sameSettings(want, c); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if len(warnings) > 0 {
				t.Errorf("warnings %q", warnings)
			}
			if err := c.Validate(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestEmptyFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	want, _ := parse(t, nil, nil)
	for _, content := range []string{"", "\n", "# nothing\n", "---\n", "~", "{}"} {
		writeFile(t, content)
		c, _ := parse(t, []string{"--config-file=witan.yml"}, nil)
		if diff := sameSettings(want, c); diff != "" {
			t.Errorf("%q (-want +got):\n%s", content, diff)
		}
	}
}

func TestFileErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct {
		name, content string
		want          []string
	}{
		{"types", "snapshot-count: often\nheartbeat-interval: -1\ngroups: 1.5\ndebug: maybe\nbackup-interval: 3\n", []string{
			`witan.yml:1: snapshot-count: "often" is not a whole number, 0 or more`,
			`witan.yml:2: heartbeat-interval: "-1" is not a whole number, 0 or more`,
			`witan.yml:3: groups: "1.5" is not a number`,
			`witan.yml:4: debug: "maybe" is not true or false`,
			`witan.yml:5: backup-interval: "3" is not a time such as 6h30m`,
		}},
		{"shapes", "name: [a, b]\n\ninitial-cluster:\n  a: http://h:1\nlisten-peer-urls:\n- http://h:1\n-\n- [b]\n", []string{
			`witan.yml:1: name: there is a list where a single value should be`,
			`witan.yml:3: initial-cluster: there is a block of settings where a value should be`,
			`witan.yml:5: listen-peer-urls: the item in line 7 is not a single value`,
		}},
		{"blocks", "client-transport-security: on\npeer-transport-security:\n  client-cert-auth: maybe\n", []string{
			`witan.yml:1: client-transport-security is a block of settings; write them below it, one a line`,
			`witan.yml:3: client-cert-auth: "maybe" is not true or false`,
		}},
		{"a list", "- name: a\n", []string{"witan.yml:1: there are no settings; write NAME: VALUE, one a line"}},
		{"not YAML", "name: a\n\tdebug: true\n", []string{"witan.yml:2: this is not YAML: found a tab character that violates indentation"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			writeFile(t, tt.content)
			_, _, err := Parse([]string{"--config-file", "witan.yml"}, nil)
			var got []string
			if err != nil {
				got = strings.Split(err.Error(), "\n")
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// The error names the flag or variable that gave the path.
func TestFilesThatCannotBeRead(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct {
		args, env []string
		want      string
	}{
		{[]string{"--config-file=none"}, nil, "--config-file: open none: no such file or directory"},
		{nil, []string{"WITAN_CONFIG_FILE=none"}, "WITAN_CONFIG_FILE: open none: no such file or directory"},
		{nil, []string{"ETCD_CONFIG_FILE=."}, "ETCD_CONFIG_FILE: read .: is a directory"},
	} {
		if _, _, err := Parse(tt.args, tt.env); err == nil || err.Error() != tt.want {
			t.Errorf("%q %q: got %v, want %s", tt.args, tt.env, err, tt.want)
		}
	}
}

func TestEveryFlagCanBeInAFile(t *testing.T) {
	t.Chdir(t.TempDir())
	value := map[string]string{"true or false": "true", "a number": "1", "a whole number, 0 or more": "1", "a time such as 6h30m": "1h"}
	var table Config
	for _, k := range newParser(&table).known {
		if !k.inFile() {
			continue
		}
		v := value[describeType(newParser(&table).set.Lookup(k.name).Value)]
		if v == "" {
			v = "x"
		}
		writeFile(t, k.name+": "+v+"\n")
		c, warnings := parse(t, []string{"--config-file=witan.yml"}, nil)
		if c.sources[k.setting()] != "witan.yml:1" {
			t.Errorf("%s: from %q", k.name, c.sources[k.setting()])
		}
		if len(warnings) > 0 && !slices.Contains([]string{"replace-lost-self", "bcrypt-cost", "listen-client-urls", "bind-addr"}, k.name) &&
			!strings.HasPrefix(k.name, "dns-") && !strings.HasPrefix(k.name, "backup-recipient") && !strings.Contains(warnings[0], "has no https URL") {
			t.Errorf("%s: warnings %q", k.name, warnings)
		}
	}
	for _, k := range newParser(&table).known {
		if key := k.tag.Get("key"); key != "" {
			writeFile(t, k.block+":\n  "+key+": true\n")
			if c, _ := parse(t, []string{"--config-file=witan.yml"}, nil); c.sources[k.name] != "witan.yml:2" {
				t.Errorf("%s.%s: from %q", k.block, key, c.sources[k.name])
			}
		}
	}
}

// TestFileOfEtcd reads a file with every key of the sample that comes with
// etcd 3.4, at the values it has there.
func TestFileOfEtcd(t *testing.T) {
	path, err := filepath.Abs("testdata/etcd.conf.yml")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	c, _ := parse(t, []string{"--config-file", path}, nil)
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
	if err := c.ValidateStart(); err != nil {
		t.Error(err)
	}
	want, _ := parse(t, []string{"--strict-reconfig-check=false"}, nil)
	c.Peers = nil // set by Validate
	want.EnablePprof = true
	want.V3.CompactionRetention, want.V3.Retention.Age = "1", time.Hour
	if diff := sameSettings(want, c); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
