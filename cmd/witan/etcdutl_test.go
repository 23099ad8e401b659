package main

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/store/backup"
)

func TestEtcdutlStatuses(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		args   string
		status int
		want   string
	}{
		{"version", exitOK, "etcdutl version: 3.7.4\nAPI version: 3.7\n"},
		{"", exitOK, "usage: witan snapshot restore"},
		{"snapshot restore --help", exitOK, "--skip-hash-check"},
		{"snapshot restore", exitBadArgs, "Error: snapshot restore needs the name of one file"},
		{"snapshot status a b", exitBadArgs, "got 2 arguments"},
		{"snapshot restore f --bump-revision 1", exitBadArgs, "go together"},
		{"snapshot restore f --mark-compacted", exitBadArgs, "go together"},
		{"snapshot restore f --groups 2", exitFailed, "unknown flag: --groups"},
		{"--data-dir d snapshot restore nowhere", exitFailed, "Error: open nowhere"},
		{"--write-out=table snapshot status nowhere", exitFailed, "Error: open nowhere"},
		{"snapshot status f -w protobuf", exitBadFormat, "is not one of"},
		{"snapshot status testdata", exitFailed, "is a directory"},
		{"snapshot status main.go", exitFailed, "it is text"},
		{"snapshot save f", exitFailed, "etcdctl saves a snapshot"},
		{"defrag --data-dir d", exitFailed, "has no command defrag"},
		{"put k v", exitFailed, `unknown command "put"`},
	} {
		var out strings.Builder
		if status := runEtcdutl(t.Context(), "etcdutl", strings.Fields(tc.args), &out, &out); status != tc.status || !strings.Contains(out.String(), tc.want) {
			t.Errorf("%s: status %d, %s\nwant %d, %s", tc.args, status, &out, tc.status, tc.want)
		}
	}
}

// The program knows its name, and then has etcdutl's defaults whatever the variables of a member say.
func TestCalledAsEtcdutl(t *testing.T) {
	t.Parallel()
	var file bytes.Buffer
	w, err := backup.NewWriter(&file, backup.Info{Groups: 1, Index: 5, Revision: 9})
	if err == nil {
		err = w.Finish()
	}
	dir := t.TempDir()
	path := filepath.Join(dir, "b.wbk")
	if err != nil || os.WriteFile(path, file.Bytes(), 0o600) != nil {
		t.Fatal("no backup:", err)
	}
	cmd := exec.Command("etcdutl", "snapshot", "restore", path, "--bump-revision", "5000000000", "--mark-compacted")
	var report strings.Builder
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &report, append(os.Environ(), "ETCD_DATA_DIR=other", "WITAN_NAME=other")
	out, err := cmd.Output()
	if text := report.String(); err != nil || len(out) > 0 || !strings.Contains(text, "default.etcd holds member") || !strings.Contains(text, "above 5000000005") {
		t.Errorf("%v, %q, %s", err, out, text)
	}

	var status strings.Builder
	run(t.Context(), []string{"snapshot", "status", path}, nil, &status, &status)
	if want := fmt.Sprintf("%x, 9, 0, ", crc32.Checksum(file.Bytes(), crc32.MakeTable(crc32.Castagnoli))); !strings.HasPrefix(status.String(), want) {
		t.Errorf("got %s, want %s…", &status, want)
	}
}

func TestStatusFormats(t *testing.T) {
	t.Parallel()
	status := offline.SnapshotStatus{Hash: 0x9de5d1f, Revision: 1798346194187576, Keys: 4, Size: 20480, Version: "3.7.0"}
	for format, want := range map[string]string{
		"simple": "9de5d1f, 1798346194187576, 4, 20 kB, 3.7.0",
		"json":   `{"hash":165567775,"revision":1798346194187576,"totalKey":4,"totalSize":20480,"version":"3.7.0"}`,
		"fields": "\"Hash\" : 165567775\n\"Revision\" : 1798346194187576\n\"Keys\" : 4\n\"Size\" : 20480\n\"Version\" : 3.7.0",
		"table": `┌─────────┬──────────────────┬────────────┬────────────┬─────────┐
│  HASH   │     REVISION     │ TOTAL KEYS │ TOTAL SIZE │ VERSION │
├─────────┼──────────────────┼────────────┼────────────┼─────────┤
│ 9de5d1f │ 1798346194187576 │          4 │      20 kB │   3.7.0 │
└─────────┴──────────────────┴────────────┴────────────┴─────────┘`,
	} {
		if got := statusFormats[format](status); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", format, got, want)
		}
	}
}
