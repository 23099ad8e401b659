package treekey

import "testing"

func TestKeys(t *testing.T) {
	const path = "/a/b/c"
	if got, want := Node(path), "n\x00\x00\x00\x04/a/bc"; got != want {
		t.Errorf("Node = %q, want %q", got, want)
	}
	if got, ok := ParseNode(Node(path)); got != path || !ok {
		t.Errorf("ParseNode = %q, %v", got, ok)
	}
	for _, key := range []string{"n", "n\x00\x00\x00\x02/a", "n\x00\x00\x00\x02/ab/c"} {
		if _, ok := ParseNode(key); ok {
			t.Errorf("ParseNode accepts %q", key)
		}
	}
	if deadline, got, ok := ParseExpiry(Expiry(77, path)); deadline != 77 || got != path || !ok {
		t.Errorf("ParseExpiry = %d, %q, %v", deadline, got, ok)
	}
	if got := string(appendPrefixEnd(nil, []byte("a\xff\xff"))); got != "b" {
		t.Errorf("appendPrefixEnd = %q, want b", got)
	}
}
