package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/internal/origin"
)

const prefix = "a-1f-"

// parse turns "7@-2" into the backup at index 7 that is dated two hours before now. "7r5@-2" has
// the revision 5 too. A backup with ".age" at the end is encrypted, and one with "_a" is of that founding.
func parse(t *testing.T, now time.Time, text string) (all []stored) {
	t.Helper()
	for field := range strings.FieldsSeq(text) {
		var index uint64
		var hours int
		var revision int64
		extension := path.Ext(field)
		field, founding, _ := strings.Cut(strings.TrimSuffix(field, extension), "_")
		if !strings.Contains(field, "r") {
			field = strings.Replace(field, "@", "r1@", 1)
		}
		if _, err := fmt.Sscanf(field, "%dr%d@%d", &index, &revision, &hours); err != nil {
			t.Fatal(err)
		}
		b := newStored(prefix, index, revision, now.Add(time.Duration(hours)*time.Hour)).withFounding(founding)
		b.name += extension
		all = append(all, b)
	}
	return all
}

// A restart neither advances nor delays the next backup, and a wrong date does not delay it.
func TestDueAndAge(t *testing.T) {
	for _, tt := range []struct {
		name, backups string
		due, age      float64 // hours
	}{
		{"none", "", 0, math.Inf(1)},
		{"recent", "7@-25 8@-1", 23, 1},
		{"encrypted since", "7@-25 8r2@-1.age", 23, 1},
		{"no longer encrypted", "7@-25.age 8@-1", 23, 1},
		{"overdue", "7@-25", 0, 25},
		{"only one in the future", "7@9000", 0, math.Inf(1)},
		{"future and recent", "7@9000 8@-1", 23, 1},
		{"future and overdue", "7@-25 8@9000", 0, 25},
		{"the future has become the past", "7@-1 8@-5", 19, 5},
		{"only v3 has changed", "7r9@-5 7r10@-3 7@-1", 21, 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir, now := Dir{Root: t.TempDir()}, time.Now()
				names := []string{newStored(prefix, 9, 1, now).name + ".tmp", newStored(prefix, 9, 1, now).name + ".age.tmp", newStored("b-1f-", 9, 1, now).name}
				for _, b := range parse(t, now, tt.backups) {
					names = append(names, b.name)
				}
				for _, name := range names {
					if err := os.WriteFile(dir.Path(name), nil, 0o600); err != nil {
						t.Fatal(err)
					}
				}
				s := Scheduler{target: dir, prefix: prefix, interval: 24 * time.Hour}
				due := s.due(t.Context(), stored{index: 9, revision: 10}, now).Hours()
				if age := s.metrics.age() / 3600; due != tt.due || age != tt.age {
					t.Errorf("due in %vh with an age of %vh, want %v and %v", due, age, tt.due, tt.age)
				}
				if got, want := s.metrics.timestamp(), max(float64(now.Unix())-tt.age*3600, 0); got != want {
					t.Errorf("the timestamp is %v, want %v", got, want)
				}
			})
		})
	}
}

func TestSurplus(t *testing.T) {
	now := time.Date(2026, 1, 2, 15, 0, 0, 0, time.UTC)
	made := newStored(prefix, 9, 20, now)
	for _, tt := range []struct {
		name, others  string
		keep          int
		remove, ahead string
	}{
		{"room left", "7@-1", 3, "", ""},
		{"right clock", "6@-3 7@-2 8@-1", 2, "6@-3 7@-2", ""},
		{"some are encrypted", "6@-3.age 7@-2 8@-1.age", 2, "6@-3.age 7@-2", ""},
		{"no writes", "9@-1 9@-2", 2, "9@-2", ""},
		{"one in the future", "8@9000", 1, "8@9000", ""},
		{"one in the future, no writes", "9@9000", 1, "9@9000", ""},
		{"the future takes no place of a newer one", "7@9000 8@-1", 2, "7@9000", ""},
		{"the same without writes", "9@9000 9@-1", 2, "9@9000", ""},
		{"the clock was set back", "5@1 6@2 7@3 8@-1", 3, "5@1 6@2", ""},
		{"the clock was behind once", "7@-2 8@-90000", 2, "7@-2", ""},
		{"the cluster has lost changes", "8@-1 500@-2", 1, "8@-1", "500@-2"},
		{"only v3 has changed, and the clock was behind", "9r5@-2 9r6@-90000", 2, "9r5@-2", ""},
		{"the cluster has lost changes of v3", "9r5@-1 9r500@-2", 1, "9r5@-1", "9r500@-2"},
	} {
		remove, ahead := surplus(append(parse(t, now, tt.others), made), made, tt.keep)
		if !slices.Equal(remove, parse(t, now, tt.remove)) || !slices.Equal(ahead, parse(t, now, tt.ahead)) {
			t.Errorf("%s: removes %v and reports %v, want %q and %q", tt.name, remove, ahead, tt.remove, tt.ahead)
		}
	}
}

func TestSurplusWithoutNewBackup(t *testing.T) {
	now := time.Date(2026, 1, 2, 15, 0, 0, 0, time.UTC)
	for found, want := range map[string]string{"": "", "7@-1": "", "7@-2 500@-1": "", "6@-3 7@-2 8@-1": "6@-3 7@-2"} {
		if remove, _ := surplus(parse(t, now, found), newStored(prefix, 9, 1, now), 1); !slices.Equal(remove, parse(t, now, want)) {
			t.Errorf("of %q it removes %v, want %q", found, remove, want)
		}
	}
}

// Each letter is a backup, the oldest first: good or damaged.
func TestLastGoodBackupStays(t *testing.T) {
	verify := func(_ context.Context, r io.Reader) error {
		if content, _ := io.ReadAll(r); string(content) != "g" {
			return io.ErrUnexpectedEOF
		}
		return nil
	}
	for before, want := range map[string]string{"ggg": "g", "ggd": "gd", "gdd": "gd", "ddd": "ddd"} {
		dir, all := Dir{Root: t.TempDir()}, parse(t, time.Now(), "6@-3 7@-2 8@-1")
		for i, b := range all {
			if err := os.WriteFile(dir.Path(b.name), []byte{before[i]}, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		s := Scheduler{target: dir, prefix: prefix, keep: 1, verify: verify}
		err := s.prune(t.Context(), stored{index: 9, created: time.Now()})
		var left []byte
		for _, b := range all {
			content, _ := os.ReadFile(dir.Path(b.name))
			left = append(left, content...)
		}
		if err != nil || string(left) != want {
			t.Errorf("of %s, %s are left: %v", before, left, err)
		}
	}
}

// appendOnly is a target that removes nothing.
type appendOnly struct{ Dir }

func (appendOnly) Remove(context.Context, string) error { return os.ErrPermission }

// A retention that fails is repeated every minute, and a backup may have gigabytes.
func TestLastGoodBackupIsReadOncePerInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, reads := Dir{Root: t.TempDir()}, 0
		for _, b := range parse(t, time.Now(), "7@-2 8@-1") {
			if err := os.WriteFile(dir.Path(b.name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		s := Scheduler{target: appendOnly{dir}, prefix: prefix, keep: 1, interval: time.Hour}
		s.verify = func(context.Context, io.Reader) error { reads++; return nil }
		for range 90 {
			if err := s.prune(t.Context(), stored{index: 9, created: time.Now()}); !errors.Is(err, os.ErrPermission) {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
		}
		if reads != 2 {
			t.Errorf("the backup was read %d times in 90 minutes", reads)
		}
	})
}

func TestFailingRetention(t *testing.T) {
	dir, all := Dir{Root: t.TempDir()}, parse(t, time.Now(), "7@-2 8@-1")
	for _, b := range all {
		if err := os.WriteFile(dir.Path(b.name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, unlistable := Scheduler{prefix: prefix, keep: 1}, Dir{Root: dir.Path(all[1].name)}
	for i, tt := range []struct {
		target       Target
		saved, fails bool
	}{{unlistable, false, false}, {appendOnly{dir}, false, true}, {dir, false, false}, {unlistable, true, true}} {
		s.target = tt.target
		if s.tryPrune(t.Context(), all[1], tt.saved); s.metrics.retentionFails.Load() != tt.fails {
			t.Errorf("step %d: failing is %v", i, !tt.fails)
		}
	}
}

// The cluster has the founding a, keeps two backups, and makes four from index 100 on.
func TestOtherFoundings(t *testing.T) {
	now := time.Date(2026, 1, 2, 15, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		name        string
		firstIndex  uint64
		found, kept string
		due         float64 // hours
	}{
		{"restarted", 0, "7@-2_a 8r2@-1_a.age", "", 23},
		{"upgraded", 0, "7@-2 8r2@-1.age", "", 23},
		{"beside a clone", 0, "7@-5_a 9000@-1_b", "9000@-1_b", 19},
		{"recovered", 90, "6@-3 7@-2_b 8@-1_b.age", "6@-3 7@-2_b 8@-1_b.age", 0},
		{"recovered, then upgraded", 90, "7@-2 90@-1", "7@-2", 23},
		{"founded again, and passing the old numbers", 0, "7@-2_b 101@-1", "7@-2_b 101@-1", 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := Dir{Root: t.TempDir()}
			create := func(name string) {
				if err := os.WriteFile(dir.Path(name), nil, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			for _, b := range parse(t, now, tt.found) {
				create(b.name)
			}
			want := []string{parse(t, now, "95@0_b")[0].name + ".tmp"}
			create(want[0])
			s := Scheduler{target: dir, prefix: prefix, interval: 24 * time.Hour, keep: 2, origin: origin.Origin{Founding: "a", FirstIndex: tt.firstIndex}}
			made := parse(t, now, "100r2@0_a 110r2@1_a 120r2@2_a 130r2@3_a")
			if due := s.due(t.Context(), made[0], now).Hours(); due != tt.due {
				t.Errorf("due in %vh, want %v", due, tt.due)
			}
			for _, b := range made {
				create(b.name)
				if err := errors.Join(dir.RemoveUnfinished(t.Context(), prefix, s.mayOwn), s.prune(t.Context(), b)); err != nil {
					t.Fatal(err)
				}
			}
			for _, b := range append(parse(t, now, tt.kept), made[2:]...) {
				want = append(want, b.name)
			}
			slices.Sort(want)
			if got, err := dir.List(t.Context(), ""); err != nil || !slices.Equal(got, want) {
				t.Errorf("left are %q, %v; want %q", got, err, want)
			}
		})
	}
}

// The cluster is set back to index 7, and has passed the lost changes by its next backup.
func TestBackupsAheadStay(t *testing.T) {
	dir, now := Dir{Root: t.TempDir(), CheckSpace: func(string) error { return nil }}, time.Now().Truncate(time.Second)
	all := parse(t, now, "7@-3 7r5@-2 9@-1.age 20r9@1 30r9@2")
	for i, b := range all {
		if err := os.WriteFile(dir.Path(b.name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		s := Scheduler{target: dir, prefix: prefix, interval: 24 * time.Hour, keep: 1}
		if i == 2 {
			if due := s.due(t.Context(), all[0], now); due != 21*time.Hour {
				t.Errorf("due in %v, want 21h", due)
			}
		} else if i > 2 {
			if err := s.prune(t.Context(), b); err != nil {
				t.Fatal(err)
			}
		}
	}
	want := []string{all[1].name, all[1].name + ".keep", all[2].name, all[2].name + ".keep", all[4].name}
	if got, err := dir.List(t.Context(), ""); err != nil || !slices.Equal(got, want) {
		t.Errorf("left are %q, %v; want %q", got, err, want)
	}
}

func TestNewestBackupsMarksTheFuture(t *testing.T) {
	names := []string{"a-1-7-20990101T000000Z.wbk", "a-1-8-20260101T000000Z.wbk", "b-1-9-20260102T000000Z-r12.wbk.age", "notes.txt.age"}
	want := []string{"/" + names[2], "/" + names[1], "/" + names[0] + " (dated in the future)"}
	got := newestBackups(names, time.Date(2026, 1, 3, 0, 0, 0, 0, time.UTC), func(name string) string { return "/" + name })
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
