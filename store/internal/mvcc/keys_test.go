package mvcc

import "testing"

// dataKey and keysBelow are the keys of this package's tests.
func dataKey(path string) string { return VersionedStart + path }

func keysBelow(dir string) (from, to string) { return dataKey(dir + "/"), dataKey(dir + "0") }

func TestHistoryKey(t *testing.T) {
	if index, ok := ParseHistoryKey(HistoryKey(1 << 40)); index != 1<<40 || !ok {
		t.Errorf("ParseHistoryKey = %d, %v", index, ok)
	}
}
