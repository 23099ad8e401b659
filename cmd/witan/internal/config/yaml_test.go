package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func parseText(t *testing.T, text string) (Config, []string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "witan.yml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Parse([]string{"--config-file", path}, nil)
}

func TestYAMLBooleans(t *testing.T) {
	for want, words := range map[bool]string{true: `y Y yes Yes YES on On ON True "yes"`, false: "n N no No NO off Off OFF FALSE"} {
		for word := range strings.FieldsSeq(words) {
			c, _, err := parseText(t, strings.ReplaceAll("enable-v2: X\nstrict-reconfig-check: X\nname: X\npeer-transport-security:\n  auto-tls: X\n", "X", word))
			if err != nil || c.StrictReconfig != want || c.TLS.Peer().Auto != want || c.Name != strings.Trim(word, `"`) {
				t.Errorf("%s: %v, %v, name %q, %v", word, c.StrictReconfig, c.TLS.Peer().Auto, c.Name, err)
			}
		}
	}
	if c, warnings, err := parseText(t, "proxy: on\npre-vote: yes\nunsafe-no-fsync: no\n"); c.Proxy != "on" || len(warnings) > 0 || err != nil {
		t.Errorf("proxy %q, %q, %v", c.Proxy, warnings, err)
	}
}

func TestYAMLNumbers(t *testing.T) {
	for text, want := range map[string]uint64{"5e3": 5000, "5000.0": 5000, "5_000": 5000, "0x10": 16, "1.5": 0, ".inf": 0, "1e30": 0, "yes": 0} {
		if c, _, err := parseText(t, "snapshot-count: "+text); (err != nil) != (want == 0) || err == nil && c.SnapshotCount != want {
			t.Errorf("%s: %d, %v", text, c.SnapshotCount, err)
		}
	}
}

func TestYAMLMerge(t *testing.T) {
	c, _, err := parseText(t, "client-transport-security: &tls\n  <<: *tls\n  cert-file: a\n  key-file: k\npeer-transport-security:\n  <<: *tls\n  cert-file: b\n")
	if peer := c.TLS.Peer(); err != nil || c.TLS.Client.CertFile != "a" || peer.CertFile != "b" || peer.KeyFile != "k" {
		t.Errorf("%+v, %v", peer, err)
	}
}

func TestBrokenJSON(t *testing.T) {
	t.Chdir(t.TempDir())
	// The first is still YAML, with an unknown key.
	for end, fails := range map[string]bool{"}": false, "": true} {
		if err := os.WriteFile("w.json", []byte("\ufeff{\n\"name\": \"a\", // first\n\"groups\": 4"+end), 0o600); err != nil {
			t.Fatal(err)
		}
		_, warnings, err := Parse([]string{"--config-file=w.json"}, nil)
		if (err != nil) != fails || !strings.Contains(fmt.Sprint(warnings, err), "w.json:2: this is not JSON") {
			t.Errorf("%q, %v", warnings, err)
		}
	}
}

func TestFileSavedOnWindows(t *testing.T) {
	const text = "name: zürich\r\ngroups: 4\r\n"
	little, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	big, _ := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(text)
	for _, saved := range []string{text, "\ufeff" + text, little, big, "\ufeff{\"name\": \"zürich\",\r\n\t\"groups\": 4}\r\n"} {
		if c, _, err := parseText(t, saved); err != nil || c.Name != "zürich" || c.Groups != 4 {
			t.Errorf("%q: %q, %d, %v", saved, c.Name, c.Groups, err)
		}
	}
}

func TestVariablesSavedOnWindows(t *testing.T) {
	t.Chdir(t.TempDir())
	env := []string{"\ufeffETCD_NAME=a\r", "WITAN_GROUPS=4\r", "ETCD_DEBUG=true\r", "ETCD_DISCOVERY=\r", "ETCD_UNKNOWN=\r"}
	c, warnings, err := Parse([]string{"--snapshot-count", "7\r"}, env)
	if err != nil || len(warnings) > 0 || c.DataDir != "a.etcd" || c.Groups != 4 || !c.Debug || c.SnapshotCount != 7 || c.IsSet("discovery") {
		t.Errorf("%+v, %q, %v", c, warnings, err)
	}
	for variable, dir := range map[string]string{"ETCD_NAME=a\r": "a\r.etcd", "ETCD_DATA_DIR=d\r": "d\r"} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if c, _, err := Parse(nil, []string{variable}); err != nil || c.DataDir != dir {
			t.Errorf("%q: the existing directory is left for %q: %v", variable, c.DataDir, err)
		}
	}
}
