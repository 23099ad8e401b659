package v3auth

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// keysUpTo lists all keys of up to n bytes from a small alphabet, in order.
func keysUpTo(n int) (keys []string) {
	if n == 0 {
		return nil
	}
	for _, first := range []string{"\x00", "a", "b"} {
		keys = append(keys, first)
		for _, rest := range keysUpTo(n - 1) {
			keys = append(keys, first+rest)
		}
	}
	return keys
}

func inRange(key, begin, end string) bool {
	return end == "" && key == begin || key >= begin && (end == "\x00" || key < end)
}

// The model asks each permission about each key. Its keys are longer than the bounds, so it finds every gap.
func TestGrantAgreesWithModel(t *testing.T) {
	bounds, keys := keysUpTo(2), keysUpTo(3)
	ends := append([]string{""}, bounds...)
	permission := rapid.Custom(func(t *rapid.T) Permission {
		return Permission{
			Key: []byte(rapid.SampledFrom(bounds).Draw(t, "key")), RangeEnd: []byte(rapid.SampledFrom(ends).Draw(t, "end")),
			Read: rapid.Bool().Draw(t, "read"), Write: rapid.Bool().Draw(t, "write"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		table := &Table{Users: map[string]User{"u": {Roles: []string{"a", "b", "gone"}}}, Roles: map[string]Role{}}
		for _, name := range []string{"a", "b", "not granted"} {
			table.Roles[name] = Role{Permissions: rapid.SliceOfN(permission, 0, 6).Draw(t, name)}
		}
		readable, writable := map[string]bool{}, map[string]bool{}
		for _, p := range slices.Concat(table.Roles["a"].Permissions, table.Roles["b"].Permissions) {
			for _, key := range keys {
				if inRange(key, string(p.Key), string(p.RangeEnd)) {
					readable[key], writable[key] = readable[key] || p.Read, writable[key] || p.Write
				}
			}
		}
		for _, begin := range bounds {
			for _, end := range ends {
				all := func(allowed map[string]bool) bool {
					return allowed[begin] && !slices.ContainsFunc(keys, func(key string) bool { return inRange(key, begin, end) && !allowed[key] })
				}
				g := table.Grant("u")
				if reads, writes := g.Reads([]byte(begin), []byte(end)), g.Writes([]byte(begin), []byte(end)); reads != all(readable) || writes != all(writable) {
					t.Fatalf("from %q to %q: reads %v, writes %v", begin, end, reads, writes)
				}
			}
		}
	})
}

func TestGrantOfRootAndOfStrangers(t *testing.T) {
	table, everything := sample(t), []byte{0}
	if g := table.Grant(Root); !g.Root() || !g.Reads(everything, everything) || !g.Writes(everything, everything) {
		t.Error("root is restricted")
	}
	if g := table.Grant("bob"); g.Root() || g.Reads([]byte("a"), nil) || table.Grant("alice").Root() {
		t.Error("an unknown user may read, or alice is root")
	}
}

func TestGrantFollowsTheTable(t *testing.T) {
	before, key := sample(t), []byte("a")
	if !before.Grant("alice").Reads(key, nil) {
		t.Error("alice may not read")
	}
	if after := apply(t, before, Command{Op: OpRevokeRole, User: "alice", Role: "app"}); after.Grant("alice").Reads(key, nil) {
		t.Error("alice may read without her role")
	}
	name := string([]byte("alice")) // a constant would not need an allocation in any case
	if n := testing.AllocsPerRun(100, func() { before.Grant(name).Reads(key, nil) }); n != 0 {
		t.Errorf("a check takes %v allocations", n)
	}
}
