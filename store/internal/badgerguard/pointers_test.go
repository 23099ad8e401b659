package badgerguard

import (
	"errors"
	"os"
	"slices"
	"testing"
)

// The keys with large values are found in tables and in a memtable's log, so their damage is found too.
func TestOpenFindsPointers(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	w := d.NewWriter()
	for n := range 400 {
		size := 100
		if n == 7 || n == 9 || n == 300 {
			size = ValueThreshold
		}
		must(t, w.Add(Entry{Key: "/a" + numbered(n), Version: 1, Value: make([]byte, size)}))
	}
	must(t, w.Flush())
	d.set("/table", large("t"))
	_, err := d.rotate(1<<30, false)
	must(t, err)
	d.compactLikeBadger()
	d.set("/small", "s")
	d.set("/memtable", large("m"))

	for _, damaged := range []string{"", "t", "m"} {
		dir := t.TempDir()
		must(t, os.CopyFS(dir, os.DirFS(d.dir))) // as after a crash
		if damaged != "" {
			flipBit(t, dir, damaged)
		}
		crashed := openForValues(t, dir, Options{})
		want := []keySpan{{"/a" + numbered(7), "/a" + numbered(9)}, {"/a" + numbered(300), "/a" + numbered(300)}, {"/memtable", "/memtable"}, {"/table", "/table"}}
		if !slices.Equal(crashed.pointers, want) {
			t.Errorf("found pointers at %q, want %q", crashed.pointers, want)
		}
		if err := crashed.VerifyValues(); errors.Is(err, ErrDamaged) != (damaged != "") {
			t.Errorf("with damage in %q: %v", damaged, err)
		}
		crashed.mustClose()
	}
}

func TestMergeSpans(t *testing.T) {
	t.Parallel()
	got := mergeSpans([]keySpan{{"x", "x"}, {"b", "c"}, {"a", "f"}, {"f", "g"}, {"x", "x"}})
	if want := []keySpan{{"a", "g"}, {"x", "x"}}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
