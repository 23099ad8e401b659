package store

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/internal/badgerguard"
	"github.com/witan-kv/witan/store/internal/sparse"
)

// bitRot is one way to damage a file. If do returns nil, the file is removed.
type bitRot struct {
	name string
	do   func(*rand.Rand, []byte) []byte
}

func bitRots() []bitRot {
	flip := func(one int) func(*rand.Rand, []byte) []byte {
		return func(rng *rand.Rand, b []byte) []byte {
			for range max(1, len(b)/one) {
				b[rng.IntN(len(b))] ^= 1 << rng.IntN(8)
			}
			return b
		}
	}
	return []bitRot{
		{"one bit", flip(1 << 40)},
		{"one in 100,000", flip(100_000)},
		{"one in 1,000", flip(1_000)},
		{"cut by 1", func(_ *rand.Rand, b []byte) []byte { return b[:len(b)-1] }},
		{"cut by up to 1,024", func(rng *rand.Rand, b []byte) []byte { return b[:max(0, len(b)-1-rng.IntN(1024))] }},
		{"a page of zeros", func(rng *rand.Rand, b []byte) []byte {
			at := rng.IntN(len(b)) &^ 4095
			clear(b[at:min(at+4096, len(b))])
			return b
		}},
		{"gone", func(*rand.Rand, []byte) []byte { return nil }},
	}
}

// TestBitRot damages each file of a killed store and of a closed store. Open must return
// ErrDamaged or the unchanged content.
func TestBitRot(t *testing.T) {
	simtest.Long(t)
	for _, killed := range []bool{true, false} {
		o, whole, hash := populated(t, killed)
		files, err := os.ReadDir(filepath.Join(o.Dir, "db-1"))
		if err != nil {
			t.Fatal(err)
		}
		rejected := 0
		for i, f := range files {
			for j, rot := range bitRots() {
				name := fmt.Sprintf("killed=%v/%s/%s", killed, f.Name(), rot.name)
				t.Run(name, func(t *testing.T) {
					rng := rand.New(rand.NewPCG(uint64(i), uint64(j))) //nolint:gosec // must be repeatable
					if !corruptFile(t, o, filepath.Join("db-1", f.Name()), rng, rot) {
						t.Skip("nothing was damaged")
					}
					s, err := Open(o)
					if errors.Is(err, ErrDamaged) {
						rejected++
						return
					}
					if err != nil {
						t.Fatal(err)
					}
					defer s.Close()
					if _, _, now := s.Digest(); now != hash || !bytes.Equal(dumpOf(t, s), whole) {
						t.Error("it is not what it was")
					}
				})
				o.Dir = restored(t, o.Dir)
			}
		}
		if rejected == 0 {
			t.Error("nothing was ever refused")
		}
	}
}

// populated creates a killed or closed store with tables and logs, and returns its content. It
// keeps an intact copy for restored.
func populated(t *testing.T, killed bool) (o Options, dump []byte, hash uint64) {
	t.Helper()
	o = Options{Dir: filepath.Join(t.TempDir(), "live"), Groups: 1, FirstIndex: 3}
	s := openFor(t, o)
	value := func(n int) string {
		rng := rand.New(rand.NewPCG(1, uint64(n))) //nolint:gosec // must be repeatable
		b := make([]byte, 512)
		if n%500 == 0 {
			b = make([]byte, 2*badgerguard.ValueThreshold)
		}
		for i := range b {
			b[i] = 'a' + byte(rng.IntN(26))
		}
		return string(b)
	}
	for n := range 18_000 {
		mustApply(t, s, Command{Op: OpSet, Key: ParseKey(fmt.Sprintf("/dir%d/%d", n%7, n%6_000)), Value: value(n)})
	}
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	_, _, hash = s.Digest()
	dump = dumpOf(t, s)
	if killed {
		// Badger would remove the log of a full memtable while it is being copied. It empties that
		// log first, so only the last log is a spare one if it is empty.
		poll.Until(t, "Badger has removed the logs of full memtables", func() bool {
			logs, err := filepath.Glob(filepath.Join(o.Dir, "db-1", "*.mem"))
			if err != nil || len(logs) != 2 {
				return len(logs) == 1
			}
			info, err := os.Stat(logs[1])
			return err == nil && info.Size() == 0
		})
		poll.Until(t, "no compaction will remove a table", s.engine.DB().Guard.Rest)
		pollFor(s, time.Second) // records the newest table
		o.Dir = copied(t, o.Dir)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	// Cut most of the zeros at the end of the logs, so that the damage hits data.
	for _, pattern := range []string{"*.vlog", "*.mem"} {
		logs, err := filepath.Glob(filepath.Join(o.Dir, "db-1", pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range logs {
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			end := len(bytes.TrimRight(b, "\x00"))
			if err := os.Truncate(path, int64(min(end+8192, len(b)))); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := os.CopyFS(o.Dir+".whole", os.DirFS(o.Dir)); err != nil {
		t.Fatal(err)
	}
	return o, dump, hash
}

// A power cut loses the high-water mark, and then the manifest is lost too. Badger would continue
// with only the content of its log.
func TestManifestGoneAfterPowerCut(t *testing.T) {
	simtest.Long(t)
	o, _, _ := populated(t, true)
	for _, name := range []string{"WITNESS", "MANIFEST"} {
		if err := os.Remove(filepath.Join(o.Dir, "db-1", name)); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Open(o)
	if err == nil {
		s.Close()
	}
	if !errors.Is(err, ErrDamaged) {
		t.Errorf("opened with %v", err)
	}
}

func copied(t *testing.T, dir string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "copy")
	if err := sparse.CopyDir(to, dir); err != nil {
		t.Fatal(err)
	}
	return to
}

// restored replaces dir with the intact copy that populated has made.
func restored(t *testing.T, dir string) string {
	t.Helper()
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(dir, os.DirFS(dir+".whole")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// corruptFile damages a file and reports whether it did.
func corruptFile(t *testing.T, o Options, file string, rng *rand.Rand, rot bitRot) bool {
	t.Helper()
	path := filepath.Join(o.Dir, file)
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if len(before) == 0 {
		return false
	}
	after := rot.do(rng, bytes.Clone(before))
	if after == nil {
		err = os.Remove(path)
	} else {
		err = os.WriteFile(path, after, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return !bytes.Equal(before, after)
}

// TestScrubFindsBitRot damages the tables of a store in use. The store must stop by itself and not be opened again.
func TestScrubFindsBitRot(t *testing.T) {
	simtest.Long(t)
	o, _, _ := populated(t, false)
	s := openFor(t, o)
	tables, err := filepath.Glob(filepath.Join(o.Dir, "db-1", "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatalf("%d tables: %v", len(tables), err)
	}
	for _, path := range tables {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteAt([]byte("rot"), 100); err != nil {
			t.Fatal(err)
		}
		f.Close()
	}
	pollFor(s, time.Minute)
	poll.Until(t, "the store has failed", func() bool { return s.Err() != nil })
	if err := s.Close(); !errors.Is(err, ErrDamaged) {
		t.Errorf("close: %v", err)
	}
	if _, err := Open(o); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "checksum") {
		t.Errorf("open: %v", err)
	}
}

// A store that is marked as corrupt opens only for a rebuild, until the mark is cleared.
func TestMarkCorrupt(t *testing.T) {
	o := Options{Dir: t.TempDir(), Groups: 1, MustExist: true}
	if _, err := Open(o); !errors.Is(err, ErrDamaged) {
		t.Fatalf("no store where one must be: %v", err)
	}
	if err := MarkCorrupt(o.Dir, "bad luck"); err != nil {
		t.Fatal(err)
	}
	o.Rebuild = true
	s := openFor(t, o)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	o.Rebuild = false
	if _, err := Open(o); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "bad luck") {
		t.Fatalf("a store half rebuilt: %v", err)
	}
	o.Rebuild = true
	s = openFor(t, o)
	if err := s.ClearCorrupt(); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	o.Rebuild = false
	s = openFor(t, o)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// An unfinished table that a crash has left is not damage.
func TestStrayTable(t *testing.T) {
	o, whole, _ := populated(t, false)
	if err := os.WriteFile(filepath.Join(o.Dir, "db-1", "000999.sst"), make([]byte, 1<<16), 0o600); err != nil {
		t.Fatal(err)
	}
	s := openFor(t, o)
	defer s.Close()
	if !bytes.Equal(dumpOf(t, s), whole) {
		t.Error("it is not what it was")
	}
}

// pollFor runs at once the checks that the monitor would run in the time d.
func pollFor(s *Store, d time.Duration) {
	for range d / badgerguard.PollInterval {
		s.base.Poll()
	}
}

// A failure that Badger only logs stops the store before it writes another checkpoint.
func TestLoggedFailureStopsTheStore(t *testing.T) {
	s, err := Open(Options{Dir: t.TempDir(), Groups: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	l := s.engine.DB().Guard.Badger.Opts().Logger
	l.Warningf("a table might be too small: %v", syscall.EIO)
	if err := s.engine.DB().Guard.Err(); err != nil {
		t.Errorf("a harmless log line was taken for a failure: %v", err)
	}
	l.Errorf("Error while curlf sync: %v\n", error(syscall.EIO))
	select {
	case <-s.Failed():
	case <-time.After(time.Minute):
		t.Fatal("the store goes on")
	}
	if !errors.Is(s.Err(), syscall.EIO) {
		t.Errorf("it stopped for %v", s.Err())
	}
}

// A store that has lost a table for good stops, serves no reads, and cannot be opened again.
func TestLostTableStopsTheStore(t *testing.T) {
	o := filled(t)
	o.CacheBytes = 1
	s := openFor(t, o)
	db := s.engine.DB().Guard.Badger
	defer db.Close() // the store leaves it open
	// A compaction builds a table that never appears in the manifest.
	db.Opts().Logger.Debugf("[%d] LOG Compact. Added %d keys.", 9, uint64(1))
	db.Opts().Logger.Debugf("[Compactor: %d] Compaction for level: %d DONE", 9, 0)
	poll.Until(t, "the store has failed", func() bool { return s.Err() != nil })
	for _, key := range []string{"/a/b", "/"} {
		if _, _, err := s.Get(ParseKey(key), false); err == nil {
			t.Errorf("%s can still be read", key)
		}
	}
	if err := s.Close(); !errors.Is(err, ErrDamaged) {
		t.Error("closed with", err)
	}
	if _, err := Open(o); !errors.Is(err, ErrDamaged) {
		t.Error("opened with", err)
	}
}

// A quarantined store may hold the only copy of its keys. Neither a failed rebuild nor later damage
// deletes it.
func TestQuarantineKeepsEveryStore(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "group-0")
	for _, name := range []string{"first", "second"} {
		err := errors.Join(os.RemoveAll(dir), os.MkdirAll(filepath.Join(dir, name), 0o700), Quarantine(dir),
			MarkCorrupt(dir, "the rebuild has failed"), Quarantine(dir))
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{dir + ".1.damaged/first", dir + ".damaged/second"} {
		if _, err := os.Stat(path); err != nil {
			t.Error(err)
		}
	}
	if all, _ := os.ReadDir(filepath.Dir(dir)); len(all) != 3 {
		t.Errorf("failed rebuilds are kept too: %v", all)
	}
}
