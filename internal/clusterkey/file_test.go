package clusterkey

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The sample was written in the middle of a rotation, so it has every field. It protects no cluster.
func TestRead(t *testing.T) {
	sample, err := os.ReadFile("testdata/format1.pem")
	if err != nil {
		t.Fatal(err)
	}
	good := string(sample)
	lines := strings.SplitAfter(good, "\n")
	for name, tt := range map[string]struct{ text, want string }{
		"as written":     {good, ""},
		"from Notepad":   {"\ufeff" + strings.ReplaceAll(good, "\n", "\r\n"), ""},
		"UTF-16":         {"\xff\xfe" + strings.Join(strings.Split(good, ""), "\x00") + "\x00", ""},
		"indented":       {strings.Join(lines, "  "), ""},
		"empty":          {"", "is empty"},
		"cut off":        {good[:len(good)/2], "cut off"},
		"a line missing": {strings.Replace(good, lines[5], "", 1), "checksum"},
		"no content":     {string(seal(nil)), "checksum"},
		"no CA":          {string(seal([]byte("\x01{}"))), "damaged"},
		"appended":       {good + good, "2 cluster keys"},
		"later format":   {string(seal([]byte{format + 1})), "upgrade witan"},
		"huge":           {good + strings.Repeat("\n", maxFileBytes), "few kilobytes"},
	} {
		path := filepath.Join(t.TempDir(), "cluster.key")
		if err := os.WriteFile(path, []byte(tt.text), 0o600); err != nil {
			t.Fatal(err)
		}
		key, err := Read(path)
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v; want %q", name, err, tt.want)
		} else if err == nil {
			if again, _ := key.Encode(); string(again) != good {
				t.Errorf("%s: the key has changed", name)
			}
		}
	}
}
