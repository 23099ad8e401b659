package unified

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store"
)

// letters has the slash and its neighbours, the ends of the bytes, and all that v2 gives a meaning.
const letters = "\x00*./0_a\xff"

// words returns all texts of 1 to n letters.
func words(n int) []string {
	all := []string{""}
	for i := 0; len(all[i]) < n; i++ {
		for j := range len(letters) {
			all = append(all, all[i]+letters[j:j+1])
		}
	}
	return all[1:]
}

// randomKey returns up to three letters, mostly after a slash.
func randomKey(r *rand.Rand) string {
	key := []byte{'/'}
	if r.IntN(5) == 0 {
		key[0] = letters[r.IntN(len(letters))]
	}
	for range r.IntN(3) {
		key = append(key, letters[r.IntN(len(letters))])
	}
	return string(key)
}

// The model asks each permission about each key of a universe whose keys are longer than any bound.
func TestToV2AgreesWithModel(t *testing.T) {
	var universe []string
	for _, w := range words(4) {
		universe = append(universe, "/"+w)
	}
	universe = append(universe, "/")
	slices.Sort(universe)
	r := rand.New(rand.NewPCG(1, 2))
	for range 150 {
		var ranges []keyrange.Range
		for range 1 + r.IntN(3) {
			key := randomKey(r)
			kinds := []keyrange.Range{keyrange.Of([]byte(key), nil), keyrange.Prefix(key), keyrange.Prefix(key + "/"), {Start: key}, {Start: key, End: randomKey(r)}}
			if one := kinds[r.IntN(len(kinds))]; !one.Empty() {
				ranges = append(ranges, one)
			}
		}
		in := func(key string) bool {
			return slices.ContainsFunc(ranges, func(r keyrange.Range) bool { return r.Contains([]byte(key)) })
		}
		allFrom := func(prefix string) bool {
			i, _ := slices.BinarySearch(universe, prefix)
			for ; i < len(universe) && strings.HasPrefix(universe[i], prefix); i++ {
				if !in(universe[i]) {
					return false
				}
			}
			return true
		}
		grant := ToV2(v3auth.GrantOf(slices.Clone(ranges), nil))
		for _, path := range universe {
			k := store.ParseKey(path)
			if len(path) > 3 || k.String() != path {
				continue
			}
			want := v2auth.Coverage{Node: in(path), Below: allFrom(strings.TrimSuffix(path, "/") + "/")}
			got := grant.Reads(k)
			if strings.HasSuffix(path, "*") && !allFrom(path) {
				want.Node = false // no pattern names it alone
			}
			if got != want || grant.Writes(k) != (v2auth.Coverage{}) || grant.IsRoot() {
				t.Fatalf("%q gives %q: reads %+v of %q, want %+v; writes %+v", ranges, grant.Permissions().Read, got, path, want, grant.Writes(k))
			}
		}
	}
}

func TestToV3AgreesWithModel(t *testing.T) {
	universe, r := words(4), rand.New(rand.NewPCG(3, 4))
	slices.Sort(universe)
	for range 150 {
		var patterns []string
		for range 1 + r.IntN(3) {
			patterns = append(patterns, randomKey(r)+[]string{"", "*"}[r.IntN(2)])
		}
		matches := func(key string) bool {
			return slices.ContainsFunc(patterns, func(p string) bool {
				return p == key || strings.HasSuffix(p, "*") && strings.HasPrefix(key, p[:len(p)-1])
			})
		}
		table := &v2auth.Table{Enabled: true, Roles: map[string]v2auth.Permissions{v2auth.Guest: {Write: patterns}}}
		grant := ToV3(table.Grant(v2auth.Caller{}))
		for _, key := range universe {
			if got := grant.Writes([]byte(key), nil); got != matches(key) || grant.ReadsAny() {
				t.Fatalf("%q: writes %q = %t; reads any = %t", patterns, key, got, grant.ReadsAny())
			}
		}
		for range 20 {
			key := randomKey(r)
			asked := []keyrange.Range{keyrange.Prefix(key), {Start: key}, {Start: key, End: randomKey(r)}}[r.IntN(3)]
			want := !slices.ContainsFunc(universe, func(key string) bool { return asked.Contains([]byte(key)) && !matches(key) })
			if got := grant.Writes(asked.Request()); !asked.Empty() && got != want {
				t.Fatalf("%q: writes %q = %t", patterns, asked, got)
			}
		}
	}
}

func TestRootStaysRoot(t *testing.T) {
	if !ToV2(v3auth.RootGrant()).IsRoot() || !ToV3(new(v2auth.Table).Grant(v2auth.Caller{})).Root() {
		t.Error("root has lost its role")
	}
	all := []keyrange.Range{{Start: "\x00"}}
	if ToV2(v3auth.GrantOf(all, all)).IsRoot() || ToV2(v3auth.Grant{}).IsRoot() || ToV3(v2auth.Grant{}).Root() {
		t.Error("permissions have made root")
	}
}
