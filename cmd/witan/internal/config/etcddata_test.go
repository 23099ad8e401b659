package config

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOwnDataBesideEtcdData(t *testing.T) {
	for own, rejected := range map[string]bool{"lost+found": true, "identity.json": false, "raft": false, "group-0": false} {
		dir := t.TempDir()
		for _, name := range []string{"member/wal", own} {
			if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		if err := RejectEtcdData(dir); (err != nil) != rejected {
			t.Errorf("beside %s: %v", own, err)
		}
	}
}
