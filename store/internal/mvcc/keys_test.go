package mvcc

import "testing"

func TestKeys(t *testing.T) {
	const path = "/a/b/c"
	if got, want := NodeKey(path), "n\x00\x00\x00\x04/a/bc"; got != want {
		t.Errorf("NodeKey = %q, want %q", got, want)
	}
	if got, ok := ParseNodeKey(NodeKey(path)); got != path || !ok {
		t.Errorf("ParseNodeKey = %q, %v", got, ok)
	}
	for _, key := range []string{"n", "n\x00\x00\x00\x02/a", "n\x00\x00\x00\x02/ab/c"} {
		if _, ok := ParseNodeKey(key); ok {
			t.Errorf("ParseNodeKey accepts %q", key)
		}
	}
	if deadline, got, ok := ParseExpiryKey(ExpiryKey(77, path)); deadline != 77 || got != path || !ok {
		t.Errorf("ParseExpiryKey = %d, %q, %v", deadline, got, ok)
	}
	if index, ok := ParseHistoryKey(HistoryKey(1 << 40)); index != 1<<40 || !ok {
		t.Errorf("ParseHistoryKey = %d, %v", index, ok)
	}
	if got := prefixEnd("a\xff\xff"); got != "b" {
		t.Errorf("prefixEnd = %q, want b", got)
	}
}
