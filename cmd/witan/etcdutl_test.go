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

	"github.com/witan-kv/witan/store/backup"
)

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
	if !strings.Contains(report.String(), "fencing tokens can fall") {
		t.Errorf("no warning of the bump: %s", &report)
	}

	var status strings.Builder
	run(t.Context(), []string{"snapshot", "status", path}, nil, &status, &status)
	if want := fmt.Sprintf("%x, 9, 0, ", crc32.Checksum(file.Bytes(), crc32.MakeTable(crc32.Castagnoli))); !strings.HasPrefix(status.String(), want) {
		t.Errorf("got %s, want %s…", &status, want)
	}
}
