// Package unified translates what a user may do with the keys of one API into what that allows in the other
// (docs/v2-or-v3.md, "Users"). A v2 key stands for the v3 key with the bytes of its cleaned path.
//
// Invariant: a translation covers no key that the original does not.
package unified

import (
	"strings"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store"
)

// ToV3 returns the v3 keys that match the patterns of g. A pattern is taken as it is written, so "/*" leaves
// out the keys that do not begin with a slash.
func ToV3(g v2auth.Grant) v3auth.Grant {
	if g.IsRoot() {
		return v3auth.RootGrant()
	}
	p := g.Permissions()
	return v3auth.GrantOf(rangesOf(p.Read), rangesOf(p.Write))
}

func rangesOf(patterns []string) (ranges []keyrange.Range) {
	for _, pattern := range patterns {
		if prefix, wildcard := strings.CutSuffix(pattern, "*"); wildcard {
			r := keyrange.Prefix(prefix)
			r.Start = max(r.Start, "\x00") // there is no empty key
			ranges = append(ranges, r)
		} else if pattern != "" {
			ranges = append(ranges, keyrange.Of([]byte(pattern), nil))
		}
	}
	return ranges
}

// ToV2 returns the v2 paths that lie in the ranges of g. It leaves out a single key that ends with "*", which no
// pattern can name alone.
func ToV2(g v3auth.Grant) v2auth.Grant {
	read, write := g.Ranges()
	roles := map[string]v2auth.Permissions{v2auth.Guest: {Read: patternsOf(read), Write: patternsOf(write)}}
	return (&v2auth.Table{Enabled: !g.Root(), Roles: roles}).Grant(v2auth.Caller{}) // without auth, a guest is root
}

func patternsOf(ranges []v3auth.Range) (patterns []string) {
	for _, r := range ranges {
		patterns = appendPatterns(patterns, keyrange.Of(r.Key, r.RangeEnd), "/")
	}
	return patterns
}

// appendPatterns appends the patterns for the paths in r that begin with prefix: the shortest prefixes that lie in r
// with all their keys, and the single paths on the way to them. It descends only along the two bounds of r.
func appendPatterns(patterns []string, r keyrange.Range, prefix string) []string {
	all := keyrange.Prefix(prefix) // it has an End, because prefix begins with a slash
	first, end := max(r.Start, all.Start), all.End
	if r.End != "" {
		end = min(end, r.End)
	}
	switch {
	case first >= end:
		return patterns
	case first == all.Start && end == all.End:
		return append(patterns, prefix+"*")
	case first == prefix && store.ParseKey(prefix).String() == prefix && !strings.HasSuffix(prefix, "*"):
		patterns = append(patterns, prefix)
	}
	next := 0
	if len(first) > len(prefix) {
		next = int(first[len(prefix)])
	}
	for ; next <= 0xff; next++ {
		longer := prefix + string([]byte{byte(next)})
		if longer >= end {
			break
		}
		patterns = appendPatterns(patterns, r, longer)
	}
	return patterns
}
