package backups

import (
	"os"
	"testing"
	"time"
)

// A restart neither advances nor delays the next backup.
func TestDue(t *testing.T) {
	dir := Dir{Root: t.TempDir()}
	s := Scheduler{target: dir, prefix: "a-1f-", interval: time.Hour}
	newest := time.Date(2026, 1, 2, 15, 0, 0, 0, time.UTC)
	if due := s.due(t.Context(), newest); due != 0 {
		t.Errorf("the first backup is due in %v", due)
	}
	for _, name := range []string{
		"a-1f-7-20260102T140000Z.wbk", "a-1f-8-20260102T150000Z.wbk",
		"a-1f-9-20260102T160000Z.wbk.tmp", "b-1f-9-20260102T160000Z.wbk",
	} {
		if err := os.WriteFile(dir.Path(name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for age, want := range map[time.Duration]time.Duration{
		10 * time.Minute: 50 * time.Minute,
		24 * time.Hour:   0,
		-time.Hour:       time.Hour, // the clock was set back
	} {
		if due := s.due(t.Context(), newest.Add(age)); due != want {
			t.Errorf("the newest backup is %v old: the next is due in %v, want %v", age, due, want)
		}
	}
}
