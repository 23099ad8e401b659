package badgerguard

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// readsAhead reports whether the kernel reads ahead in the memory map of a file.
func readsAhead(t *testing.T, path string) bool {
	t.Helper()
	maps, err := os.ReadFile("/proc/self/smaps")
	must(t, err)
	flags := regexp.MustCompile(regexp.QuoteMeta(path) + `\n(?s:.*?)VmFlags:(.*)`).FindSubmatch(maps)
	if flags == nil {
		t.Fatalf("%s is not mapped", path)
	}
	return !strings.Contains(string(flags[1]), " rr")
}

// The test looks at the maps, because the bytes that a sync writes depend on the kernel and the file system.
func TestOnlyActiveLogsHaveNoReadahead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for range 2 {
		db, err := Open(BadgerOptions(dir).WithValueThreshold(ValueThreshold).WithSyncWrites(true), Options{})
		must(t, err)
		d := &testDB{DB: db, t: t}
		_, d.version = d.get(commitKey)
		check := func(when string) {
			complete, active, err := listValueLogs(dir)
			must(t, err)
			if readsAhead(t, active.path(dir)) || readsAhead(t, memtablePath(dir, newestMemtable(dir))) {
				t.Errorf("after %s, an active log has readahead", when)
			}
			for _, log := range complete {
				if !readsAhead(t, log.path(dir)) {
					t.Errorf("after %s, the complete value log %d has no readahead", when, log)
				}
			}
		}
		check("Open")
		d.set("/a", large("v"))
		_, err = d.Rotate(1 << 30)
		must(t, err)
		must(t, d.Poll())
		check("Rotate")
		d.mustClose()
	}
}
