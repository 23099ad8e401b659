package keyrange

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

// keysUpTo lists all keys of 1 to n bytes from a small alphabet.
func keysUpTo(n int) (keys []string) {
	if n == 0 {
		return nil
	}
	for _, first := range []string{"\x00", "a", "b", "\xff"} {
		keys = append(keys, first)
		for _, rest := range keysUpTo(n - 1) {
			keys = append(keys, first+rest)
		}
	}
	return keys
}

// The keys are longer than the bounds, so a range that is not empty has some of them.
var bounds, keys = keysUpTo(2), keysUpTo(3)

func keysIn(r Range) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !r.Contains([]byte(key)) })
}

func TestRangesAgreeWithTheRule(t *testing.T) {
	space, others := Prefix("k"), []Range{{}, {"a", "b"}, {"b", "a"}, {"a", "a\x00"}, {Start: "b"}}
	for _, start := range bounds {
		for _, end := range append([]string{""}, bounds...) {
			r, stored := Of([]byte(start), []byte(end)), Under(space, []byte(start), []byte(end))
			for _, key := range keys {
				want := end == "" && key == start || key >= start && (end == "\x00" || key < end)
				if r.Contains([]byte(key)) != want || stored.Contains([]byte("k"+key)) != want {
					t.Fatalf("%q or %q is wrong about %q", r, stored, key)
				}
			}
			in := keysIn(r)
			if r.Empty() != (len(in) == 0) || r.Single() != (len(in) == 1) || Of(r.Request()) != r || stored.Contains([]byte("l")) {
				t.Fatalf("%q, stored as %q, has the keys %q", r, stored, in)
			}
			for _, other := range others {
				if want := slices.ContainsFunc(in, func(key string) bool { return other.Contains([]byte(key)) }); r.Overlaps(other) != want {
					t.Fatalf("that %q overlaps %q should be %v", r, other, want)
				}
			}
		}
	}
}

func TestPrefix(t *testing.T) {
	for _, prefix := range append([]string{""}, bounds...) {
		want := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !strings.HasPrefix(key, prefix) })
		if got := keysIn(Prefix(prefix)); !slices.Equal(got, want) {
			t.Errorf("the prefix %q has %q", prefix, got)
		}
		if key, end := PrefixRequest([]byte(prefix)); len(key) == 0 || Of(key, end) != Of(Prefix(prefix).Request()) {
			t.Errorf("the request for the prefix %q is from %q to %q", prefix, key, end)
		}
	}
}

func TestAllocations(t *testing.T) {
	key, space := bytes.Repeat([]byte("a"), 100), Prefix("k") // too long for the compiler's buffer on the stack
	for _, end := range [][]byte{nil, {0}, bytes.Repeat([]byte("b"), 100)} {
		if n := testing.AllocsPerRun(10, func() { Under(space, key, end).Contains(key) }); n != 1 {
			t.Errorf("a range to %q takes %v allocations", end, n)
		}
	}
}
