package datadir

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestRecentRestarts(t *testing.T) {
	for _, found := range []string{"", `["2000-01-01T`, `["2999-01-01T00:00:00Z"]`} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, restartsFile), []byte(found), 0o600); err != nil {
				t.Fatal(err)
			}
			for i := range maxRestarts + 1 {
				if all := RecordRestart(dir); all.Recent() != min(i+1, 3) || len(all) > maxRestarts {
					t.Fatalf("after %q and %d restarts, %d of %d are recent", found, i+1, all.Recent(), len(all))
				}
				time.Sleep(11 * time.Minute)
			}
		})
	}
}
