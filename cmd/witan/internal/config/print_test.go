package config

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"
)

// sameSettings returns the differences in values, and ignores their sources.
func sameSettings(a, b Config) string {
	return cmp.Diff(a, b, cmp.AllowUnexported(Config{}), cmpopts.IgnoreFields(Config{}, "sources", "unprotected", "Legacy", "ConfigFile", "PrintConfig"))
}

// show returns the settings as --print-config prints them.
func show(t interface{ Fatal(args ...any) }, c Config) string {
	var b bytes.Buffer
	if err := c.WriteYAML(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// readBack parses the output of show.
func readBack(t interface{ Fatal(args ...any) }, path, shown string) Config {
	if err := os.WriteFile(path, []byte(shown), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _, err := Parse([]string{"--config-file", path}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestShownSettingsCanBeReadBack feeds what --print-config prints to --config-file.
func TestShownSettingsCanBeReadBack(t *testing.T) {
	path := filepath.Join(t.TempDir(), "witan.yml")
	rapid.Check(t, func(t *rapid.T) {
		// Set random flags to random values of their types.
		var table Config
		var args []string
		flags := newParser(&table)
		for _, k := range flags.known {
			if k.section == "" || !k.inFile() || !rapid.Bool().Draw(t, "give "+k.name) {
				continue
			}
			var value any
			switch describeType(flags.set.Lookup(k.name).Value) {
			case "true or false":
				value = rapid.Bool().Draw(t, k.name)
			case "a number", "a whole number, 0 or more":
				value = rapid.IntRange(0, 1<<40).Draw(t, k.name)
			case "a time such as 6h30m":
				value = fmt.Sprintf("%dms", rapid.IntRange(0, 1<<30).Draw(t, k.name))
			default: // without "@": what looks like a password in a URL is masked on purpose
				value = rapid.OneOf(rapid.StringMatching(`[ -?A-~]*`), rapid.SampledFrom([]string{
					"off", "null", "~", "1e3", "2026-11-23", "a: b", "# c", "a,b", "http://[::1]:2379", "x\ny", "ä", "- a", " a ", "true",
				})).Draw(t, k.name)
			}
			if k.name == "name" { // a comma or white space around it would not survive in the initial cluster
				value = strings.TrimSpace(strings.ReplaceAll(value.(string), ",", ""))
			}
			args = append(args, fmt.Sprintf("--%s=%v", k.name, value))
		}
		c, _, _ := Parse(args, nil)
		parsed := newParser(&c)
		for _, k := range parsed.known {
			if k.needsText() && parsed.set.Lookup(k.name).Value.String() == "" { // invalid as a flag, and the default in a file
				args = append(args, "--"+k.name+"="+k.tag.Get("default"))
			}
		}
		c, _, err := Parse(args, nil)
		if err != nil {
			t.Fatal(err)
		}
		shown := show(t, c)
		if diff := sameSettings(c, readBack(t, path, shown)); diff != "" {
			t.Fatalf("%q\n%s\n(-want +got):\n%s", args, shown, diff)
		}
	})
}

// TestShownSources checks the source that --print-config prints for each setting.
func TestShownSources(t *testing.T) {
	path := filepath.Join(t.TempDir(), "witan.yml")
	if err := os.WriteFile(path, []byte("name: a\ngroups: 4\nsnapshot-count: 7\n\ncors: [x, y]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _ := parse(t, []string{"--config-file", path, "--debug", "--groups=2"}, []string{"ETCD_SNAPSHOT_COUNT=9", "WITAN_EVENT_HISTORY=5"})
	lines := strings.Split(show(t, c), "\n")
	for _, want := range []string{
		"name: a # " + path + ":1",
		"data-dir: a.etcd # default, from name",
		"initial-cluster: a=http://localhost:2380 # default, this member alone",
		"groups: 2 # flag",
		"snapshot-count: 9 # ETCD_SNAPSHOT_COUNT",
		"event-history: 5 # WITAN_EVENT_HISTORY",
		"cors: x,y # " + path + ":5",
		"debug: true # flag",
		"log-level: debug # debug",
		`proxy: "off" # default`,
		"backup-interval: 24h0m0s # default",
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("there is no line %q in\n%s", want, strings.Join(lines, "\n"))
		}
	}
}
