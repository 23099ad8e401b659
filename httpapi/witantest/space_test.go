package witantest_test

import (
	"io/fs"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/httpapi/witantest"
)

func TestMemberNeedsLittleDiskSpace(t *testing.T) {
	witantest.Start(t)
	var used int64
	// All temporary directories of a test have one parent.
	err := filepath.Walk(filepath.Dir(t.TempDir()), func(_ string, info fs.FileInfo, err error) error {
		if err == nil { // the member may have removed the file
			used += 512 * info.Sys().(*syscall.Stat_t).Blocks
		}
		return nil
	})
	if err != nil || used == 0 || used > 32<<20 {
		t.Errorf("the member uses %d bytes: %v", used, err)
	}
}
