package backups

import (
	"context"
	"io"
	"os"
	"testing"
	"time"
)

// Each case lists the contents that the newest backup has at successive looks. Only "whole" is right, and "-" is no file.
func TestNewestBackupIsWatched(t *testing.T) {
	for name, c := range map[string]struct {
		backup   string
		saved    bool // by this run
		contents []string
		reads    int
	}{
		"saved":                {"8@-1", true, []string{"whole", "who", "", "-", "whole"}, 0},
		"saved, encrypted":     {"8@-1.age", true, []string{"who", "whole"}, 0},
		"earlier":              {"8@-1", false, []string{"whole", "whole", "-", "whole", "who"}, 1},
		"earlier, and cut off": {"8@-1", false, []string{"who", "who", "whole"}, 2},
		"earlier, encrypted":   {"8@-1.age", false, []string{"whole", "who", "who", "-"}, 0},
	} {
		dir, file, reads := Dir{Root: t.TempDir()}, parse(t, time.Now(), c.backup)[0].name, 0
		s := Scheduler{target: dir, prefix: prefix, interval: 24 * time.Hour, verify: func(_ context.Context, r io.Reader) error {
			reads++
			_, err := io.CopyN(io.Discard, r, int64(len("whole")))
			return err
		}}
		for i, content := range c.contents {
			err := os.WriteFile(dir.Path(file), []byte(content), 0o600)
			if content == "-" {
				err = os.Remove(dir.Path(file))
			}
			if i == 0 && c.saved {
				s.watchSaved(file, int64(len("whole")))
			} else if i == 0 {
				s.due(t.Context(), stored{index: 9}, time.Now())
			}
			s.lookAtNewest(t.Context())
			if missing, damaged := s.metrics.missing.Load(), s.metrics.damaged.Load(); err != nil || missing != (content == "-") || damaged != (!missing && content != "whole") {
				t.Errorf("%s: %q is missing: %v, damaged: %v; %v", name, content, missing, damaged, err)
			}
		}
		if reads != c.reads {
			t.Errorf("%s: it was read %d times, want %d", name, reads, c.reads)
		}
	}
}
