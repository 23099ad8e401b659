package sparse

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestCopyDir(t *testing.T) {
	const size = 1 << 20
	from, to := t.TempDir(), filepath.Join(t.TempDir(), "copy")
	files := map[string][]int64{"only a hole": nil, "start": {0}, "end": {size - 4}, "dir/between holes": {5000, 300_000}}
	for name, offsets := range files {
		path := filepath.Join(from, name)
		made := os.MkdirAll(filepath.Dir(path), 0o700)
		f, err := os.Create(path)
		for _, at := range offsets {
			_, written := f.WriteAt([]byte("data"), at)
			err = errors.Join(err, written)
		}
		if err := errors.Join(made, err, f.Truncate(size), f.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if err := CopyDir(to, from); err != nil {
		t.Fatal(err)
	}
	for name := range files {
		want, _ := os.ReadFile(filepath.Join(from, name))
		if got, err := os.ReadFile(filepath.Join(to, name)); len(got) != size || !bytes.Equal(got, want) {
			t.Errorf("%s differs; it has %d bytes: %v", name, len(got), err)
		}
	}
}
