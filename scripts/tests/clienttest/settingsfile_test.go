//go:build e2e && linux

package clienttest

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

func (c call) setting(kind, name string, fallback any) call {
	return c.p.do("setting", args{"of": c.ID, "type": kind, "name": name, "default": fallback})
}

// The drivers' parser reads lines of NAME=VALUE. Like one for YAML, it returns dates and keys that are no text, and it
// quotes the file in its errors. With it, the command "settings" prints how many names a version has.
func TestE2ESettingsParser(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := connect(t, l, s.urls()...)
		key := "/" + p.name + ".conf"
		cache := filepath.Join(t.TempDir(), "cache")
		parsed := args{"key": key, "file": true, "parse": "lines"}
		cached := merged(parsed, args{"cache": cache})
		write := func(file string) {
			t.Helper()
			s.put(t, key, file)
			poll.Until(t, "the cache has the raw file", func() bool {
				text, _ := os.ReadFile(cache)
				return strings.Contains(string(text), `"`+base64.StdEncoding.EncodeToString([]byte(file))+`"`)
			})
		}
		wantNoPassword := func(message string) {
			t.Helper()
			if !strings.Contains(message, key) || strings.Contains(message, "hunter2") {
				t.Errorf("the error must name the key, and nothing of its value: %s", message)
			}
		}

		s.put(t, key, "password hunter2")
		wantNoPassword(p.do("settings", parsed).fails("InvalidValue"))
		p.do("settings", args{"key": "/" + p.name, "parse": "lines"}).fails("Other") // a directory has nothing to parse

		s.put(t, key, "\ufeffport=5432\nhost=bücher\n80=web\nsince=2024-01-01\n")
		settings := p.do("settings", cached).want(4)
		settings.setting("int", "port", nil).want(5432)
		settings.setting("float", "port", nil).want(5432)
		settings.setting("str", "host", nil).want("bücher")
		settings.setting("str", "80", nil).want("web")
		settings.setting("str", "since", nil).fails("InvalidValue")

		// A new date is a change, and a new comment is none. Otherwise the counts that follow would be out of step.
		write("port=5432\nhost=bücher\n80=web\nsince=2024-01-02\n")
		settings.want(4)
		write("# a comment\nport=5432\nhost=bücher\n80=web\nsince=2024-01-02\n")
		write("\xff\xfea\x00=\x001\x00") // UTF-16
		settings.want(1)

		for _, broken := range []string{"password hunter2", "!list", "password=hunter2\xff"} {
			s.put(t, key, broken)
			wantNoPassword(p.reported("InvalidValue"))
			settings.setting("int", "a", nil).want(1)
		}

		offline := connect(t, l, freeport.Address(t))
		offline.do("settings", cached).want(1).setting("int", "a", nil).want(1)
	})
}

// A file may have a name with a leading slash, but a default must not hide the usual mistake.
func TestE2ELeadingSlashInASettingsFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	s.put(t, "/shop.json", `{"db":{"host":"real","port":1},"/api/":2,"api/":3}`)
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := connect(t, l, s.urls()...)
		settings := p.do("settings", args{"key": "/shop.json", "file": true}).ok()
		settings.setting("int", "/api/", 0).want(2)
		settings.setting("str", "missing", "default").want("default")
		settings.setting("str", "/missing", "default").want("default")
		settings.setting("str", "/missing", nil).fails("NotFound")
		wantText(t, settings.setting("str", "/db/host", "default").fails("InvalidName"), "without a leading slash")
		settings.setting("int", "/db/port", nil).fails("InvalidName")
		wantNoReports(t, p)
	})
}
