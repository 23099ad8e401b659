package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/util/strictjson"
)

func mkdirs(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCheckNoDataTakesThePathLiterally(t *testing.T) {
	root := t.TempDir()
	mkdirs(t, root, "d1/group-0", "d[1]", "e[1]/group-0")
	for name, empty := range map[string]bool{"d1": false, "d[1]": true, "e[1]": false} {
		if err := CheckNoData(filepath.Join(root, name)); (err == nil) != empty {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDiscardLeavesOtherFiles(t *testing.T) {
	dir := t.TempDir()
	mkdirs(t, dir, "raft", "group-0", "backups", CertificatesDir)
	id := &Identity{Groups: 1}
	if err := errors.Join(id.Save(dir), Discard(dir, id)); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(dir); len(left) != 2 || left[0].Name() != "backups" || left[1].Name() != CertificatesDir {
		t.Errorf("left: %v", left)
	}
}

func TestLoadIdentityRejects(t *testing.T) {
	const valid = `{"format":1,"clusterID":"1","memberID":"2","groups":1,"members":[{"id":"2"}],"logStore":"pebble","logShards":1,"execShards":1}`
	for _, tc := range []struct {
		old, new, want string
		intact         bool // the advice must then not be to replace the member
	}{
		{"", "", "", true},
		{`"format":1`, `"format":3,"checksum":"sha256"`, "format 3", true},
		{`"format":1`, `"format":2,"version":99`, "cluster version 99", true},
		{`"groups":1`, `"groups":1,"learner":true`, `unknown field "learner"`, true},
		{`"id":"2"`, `"id":"2","zone":"a"`, `unknown field "zone"`, true},
		{`"groups":1`, `"groups":1,"auth":{"on":true}`, `unknown field "on"`, true},
		{`"groups":1`, `"groups":[1]`, "cannot unmarshal", true},
		{`"groups":1`, `"groups":0`, "it lacks", false},
		{`"groups":1`, `"groups":1,"checksum":"00000001"`, "checksum is wrong", false},
		{`"execShards":1}`, `"execShards":1}{}`, "after top-level value", false},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, IdentityFile), []byte(strings.Replace(valid, tc.old, tc.new, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := LoadIdentity(dir)
		if (err == nil) != (tc.want == "") || err != nil && (!strings.Contains(err.Error(), tc.want) || errors.Is(err, strictjson.ErrNotUnderstood) != tc.intact) {
			t.Errorf("%s: %v, want %q", tc.new, err, tc.want)
		}
	}
}
