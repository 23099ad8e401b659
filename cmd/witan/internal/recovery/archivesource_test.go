package recovery

import (
	"context"
	"io"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/archive"
)

// unlistable is a bucket whose policy denies listing.
type unlistable struct{ archive.Target }

func (unlistable) List(context.Context, string) ([]string, error) { return nil, fs.ErrPermission }

func TestLatestIsRefusedIfBackupsCannotBeListed(t *testing.T) {
	replayed := &archive.Replayed{At: time.Unix(0, 0)}
	source := archiveSource{zone: time.UTC}
	if err := source.checkNewerBackup(t.Context(), &archive.Reader{Target: unlistable{}}, replayed, io.Discard); err == nil || !strings.Contains(err.Error(), "--at 1970") {
		t.Errorf("got %v", err)
	}
}
