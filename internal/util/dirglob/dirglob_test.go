package dirglob

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestGlobTakesTheDirectoryLiterally(t *testing.T) {
	root := t.TempDir()
	names := []string{"d1", "d[1]", "d*", "d?", `d\1`, "d[", "d\xff"}
	for _, name := range names {
		for _, file := range []string{"group-0/a.sst", "group-1/b.sst", "group-1/c.log", "group-file", "raft/d.sst"} {
			path := filepath.Join(root, name, file)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
				t.Skipf("the file system refuses %q: %v", name, err)
			}
		}
	}
	for _, name := range names {
		dir := filepath.Join(root, name)
		for pattern, want := range map[string][]string{
			"raft":          {dir + "/raft"},
			"group-?":       {dir + "/group-0", dir + "/group-1"},
			"group-*/*.sst": {dir + "/group-0/a.sst", dir + "/group-1/b.sst"},
			"none/*":        nil,
		} {
			if got, err := Glob(dir, pattern); err != nil || !slices.Equal(got, want) {
				t.Errorf("Glob(%q, %q) = %q, %v; want %q", name, pattern, got, err, want)
			}
		}
	}
}

func TestGlobErrors(t *testing.T) {
	dir := t.TempDir()
	if got, err := Glob(filepath.Join(dir, "missing"), "*"); got != nil || err != nil {
		t.Errorf("a missing directory: %q, %v", got, err)
	}
	if _, err := Glob(dir, "["); !errors.Is(err, filepath.ErrBadPattern) {
		t.Errorf("a bad pattern: %v", err)
	}
	loop := filepath.Join(dir, "loop")
	if err := os.Symlink(loop, loop); err != nil {
		t.Fatal(err)
	}
	if _, err := Glob(loop, "*"); err == nil {
		t.Error("an unreadable directory counts as empty")
	}
}
