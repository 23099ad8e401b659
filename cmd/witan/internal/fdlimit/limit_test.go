package fdlimit

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func TestFilesNeededToStart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, tt := range []struct {
		name          string
		limit, groups int
		tables        int
		want          string // in the error, "" if there is none
	}{
		{"one group", 160, 1, 0, ""},
		{"one group, too few", 159, 1, 0, "needs 160; raise the limit (ulimit -n 320, or LimitNOFILE=320"},
		{"64 groups", 1000, 64, 0, ""},
		{"64 groups, too few", 800, 64, 0, "with 64 stores and 0 tables needs 896"},
		{"many tables", 1000, 1, 900, "with 1 stores and 900 tables needs 1"},
		{"groups that the flag does not tell of", 400, 1, 300, "and 300 tables needs 4"},
	} {
		data := filepath.Join(dir, tt.name+` [1]\x`) // a path is no pattern
		db := filepath.Join(data, "group-0", "db-1")
		if err := os.MkdirAll(db, 0o700); err != nil {
			t.Fatal(err)
		}
		for i := range tt.tables {
			if err := os.WriteFile(filepath.Join(db, strconv.Itoa(i)+".sst"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		err := CheckDataDir(tt.limit, tt.groups, data)
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q", tt.name, err, tt.want)
		}
	}
}

func TestOpenFilesAreCounted(t *testing.T) {
	before, err := openFiles()
	if err != nil {
		t.Fatal(err)
	}
	var files []*os.File
	for range 50 {
		f, err := os.Open(os.DevNull)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	after, err := openFiles()
	for _, f := range files {
		_ = f.Close()
	}
	// Other tests open and close some meanwhile.
	if err != nil || after < before+25 {
		t.Errorf("%d files open, then %d with 50 more, %v", before, after, err)
	}
}
