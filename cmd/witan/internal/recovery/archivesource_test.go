package recovery

import (
	"context"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/archive"
)

// unlistable is a bucket whose policy denies listing.
type unlistable struct{ archive.Target }

func (unlistable) List(context.Context, string) ([]string, error) { return nil, fs.ErrPermission }

func TestLatestIsNotRestoredIfBackupsCannotBeListed(t *testing.T) {
	replayed := &archive.Replayed{At: time.Unix(0, 0)}
	var stderr strings.Builder
	restore := archiveSource{needsNewest: true, zone: time.UTC}
	if err := restore.checkNewerBackup(t.Context(), unlistable{}, replayed, &stderr); err == nil || !strings.Contains(err.Error(), "--at 1970") {
		t.Errorf("a restore returned %v", err)
	}
	replay := archiveSource{zone: time.UTC}
	if err := replay.checkNewerBackup(t.Context(), unlistable{}, replayed, &stderr); err != nil || !strings.Contains(stderr.String(), "cannot look") {
		t.Errorf("a replay returned %v, and printed %q", err, &stderr)
	}
}
