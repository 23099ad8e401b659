package badgerguard

import (
	"errors"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
)

// residentKB returns the resident memory of the maps of a database's value logs and tables.
func residentKB(t *testing.T, dir string) (kb int) {
	maps, err := os.ReadFile("/proc/self/smaps")
	must(t, err)
	for _, m := range regexp.MustCompile(regexp.QuoteMeta(dir)+`/\d+\.(?:vlog|sst)\n(?s:.*?)Rss: +(\d+)`).FindAllSubmatch(maps, -1) {
		n, _ := strconv.Atoi(string(m[1]))
		kb += n
	}
	return kb
}

func TestPagesAreReleased(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	const values = (releaseLogs + 2) * testLogSize / 60_000
	for n := range values {
		d.set(numbered(n), large("v"))
	}
	const all = values * 60 // kB
	expect := func(when string, polls int, released bool) {
		t.Helper()
		must(t, d.VerifyValues())
		for range polls {
			d.poll.faults = 0 // as in a busy process
			must(t, d.Poll())
		}
		if kb := residentKB(t, d.dir); kb < all/2 != released {
			t.Errorf("%s, %d kB of %d are resident", when, kb, all)
		}
	}
	expect("after a fill", 1, true)
	expect("between two releases", releaseEvery-2, false)
	expect("at the next release", 1, true)
	d.resting.Store(true)
	expect("with few writes", recordEvery, true)
	must(t, d.VerifyValues())
}

// The first logs of a database must not stay mapped until as many again have been written.
func TestFirstLogsAreReleased(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	for n := 0; d.activeValueLog() < releaseLogs; n++ {
		d.set(numbered(n), large("v"))
	}
	before := residentKB(t, d.dir)
	must(t, d.Poll())
	if after := residentKB(t, d.dir); after > before/2 {
		t.Errorf("%d kB of %d are still resident", after, before)
	}
}

func TestPagesOfTablesAreReleased(t *testing.T) {
	t.Parallel()
	d := mustOpen(t, t.TempDir())
	defer d.mustClose()
	d.set("/a", noise(rand.NewChaCha8([32]byte{}), 512<<10))
	d.flush()
	before := residentKB(t, d.dir)
	d.ReleasePages()
	if after := residentKB(t, d.dir); after > before-400 {
		t.Errorf("%d kB of %d are still resident", after, before)
	}
	if value, _ := d.get("/a"); len(value) != 512<<10 {
		t.Errorf("the value has %d bytes", len(value))
	}
}

func TestPollVerifiesWhatAQuickOpenHasLeft(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{QuickOpen: true})
	defer d.mustClose()
	d.set("/z", large("k"))
	w := d.NewWriter()
	for n := range 70 {
		must(t, w.Add(Entry{Key: "/a" + numbered(n), Version: d.version, Value: make([]byte, quickOpenBytes/64)}))
	}
	must(t, w.Flush())
	flipBit(t, d.dir, "k")
	must(t, d.VerifyValues())
	if err := errors.Join(d.Poll(), d.Poll()); !errors.Is(err, ErrDamaged) {
		t.Errorf("two polls give %v", err)
	}
}

func TestUnusedArenaIsReleased(t *testing.T) {
	t.Parallel()
	d := openForValues(t, t.TempDir(), Options{})
	defer d.mustClose()
	arena := *field[[]byte](d.Badger, "mt", "sl", "arena", "buf")
	last := arena[len(arena)-2*os.Getpagesize():]
	last[0] = 1 // a released page reads as zeros
	if d.releaseArena(); last[0] != 0 {
		t.Error("the end of the arena is still resident")
	}
	d.set("/a", large("v"))
	must(t, d.VerifyValues())
}

// BenchmarkOpenUnused reports the memory of a database that is never written.
func BenchmarkOpenUnused(b *testing.B) {
	resident := func() int {
		debug.FreeOSMemory()
		statm, err := os.ReadFile("/proc/self/statm")
		must(b, err)
		pages, _ := strconv.Atoi(strings.Fields(string(statm))[1])
		return pages * os.Getpagesize()
	}
	b.ReportAllocs()
	total := 0
	for b.Loop() {
		before := resident()
		runtime.KeepAlive(strings.Repeat("used pages", 2<<20)) // Go clears an arena only if it gets such pages
		runtime.GC()
		d, err := Open(BadgerOptions(b.TempDir()).WithValueThreshold(ValueThreshold), Options{Elastic: true})
		must(b, err)
		total += resident() - before
		must(b, d.Close())
	}
	b.ReportMetric(float64(total)/float64(b.N), "resident-B")
}
