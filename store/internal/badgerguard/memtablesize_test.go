package badgerguard

import (
	"math"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestMemtablesFollowTheRateOfWrites(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	db, err := Open(BadgerOptions(dir).WithValueThreshold(ValueThreshold), Options{Elastic: true})
	must(t, err)
	d := &testDB{DB: db, t: t}
	// Each write has the largest request of a full-sized memtable, for which a small one has no room.
	const entries = 3 * requestBytes / 4000
	write := func(prefix string, wantSize int64) {
		t.Helper()
		poll.Until(t, "the flush has ended", func() bool { return !d.flushing() })
		w := d.NewWriter()
		for n := range entries {
			must(t, w.Add(Entry{Key: prefix + numbered(n), Version: 1, Value: make([]byte, 4000)}))
		}
		must(t, w.Flush())
		if got := d.Badger.Opts().MemTableSize; got != wantSize {
			t.Errorf("%s was written to memtables of %d bytes, want %d", prefix, got, wantSize)
		}
	}
	write("/a", smallMemtableSize)
	d.rate.add(burstBytes - entries*4000)
	write("/b", maxMemtableSize)
	for range burstBytes / drainBytes / 2 {
		must(t, d.Poll())
	}
	write("/c", maxMemtableSize)
	for range burstBytes/drainBytes + 1 {
		must(t, d.Poll())
	}
	write("/d", smallMemtableSize)
	d.mustClose()

	d = mustOpen(t, dir)
	defer d.mustClose()
	for _, prefix := range []string{"/a", "/b", "/c", "/d"} {
		if value, _ := d.get(prefix + numbered(entries-1)); len(value) != 4000 {
			t.Errorf("the last value of %s has %d bytes", prefix, len(value))
		}
	}
}

func TestRewriteIsNoBurstOfWrites(t *testing.T) {
	t.Parallel()
	d := openSmall(t, t.TempDir())
	defer d.mustClose()
	for _, key := range []string{"/kept", "/replaced", "/replaced"} {
		d.set(key, strings.Repeat("v", 60_000))
	}
	d.Badger.SetDiscardTs(d.version)
	d.compact(math.MaxInt64)
	d.rate.level.Store(burstBytes - 60_000)
	if done, err := d.RewriteValueLog(0.1, math.MaxInt64); !done || err != nil {
		t.Fatalf("the value log was not rewritten: %v", err)
	}
	if d.Busy() {
		t.Error("the copied values count as writes")
	}
}
