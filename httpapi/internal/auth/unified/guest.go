package unified

import (
	"maps"
	"slices"

	"github.com/witan-kv/witan/cluster/v2auth"
)

// As in etcd, enabling v2 authentication creates the role guest with the pattern "/*". Nobody has chosen to publish
// the v3 keys by that, so this automatic pattern covers only v2 keys. The same pattern covers both APIs if an
// administrator has granted it, or if a release up to 0.8.0 has created it, because an upgrade changes no permission.
//
// The stored role tells the two apart: a list of patterns contains automaticMark while its "/*" is automatic. Every
// release stores the empty pattern, matches no key with it, and refuses to grant it. So the mark is committed
// atomically with the role, and survives backups and downgrades. A new field would need a new cluster version and a
// new backup format, and would protect nothing until the cluster had reached that version.
const (
	automaticPattern = "/*"
	automaticMark    = ""
)

// MarkAutomatic returns the command to commit for c. It sets the mark when c may create the role guest, and clears
// the mark when c grants or revokes the pattern. A grant can meet a mark if an older member has revoked the pattern.
func MarkAutomatic(c v2auth.Command) *v2auth.Command {
	switch {
	case c.Op == v2auth.OpEnable:
		c.Grant.Read = addMark(c.Grant.Read, nil)
		c.Grant.Write = addMark(c.Grant.Write, nil)
	case c.Op == v2auth.OpUpdateRole && c.Name == v2auth.Guest:
		revoke := Visible(c.Revoke) // revoking the mark alone would open the v3 keys
		c.Revoke.Read = addMark(revoke.Read, c.Grant.Read)
		c.Revoke.Write = addMark(revoke.Write, c.Grant.Write)
	}
	return &c
}

// addMark returns patterns, with the mark if they or others contain automaticPattern. A sorted list stays sorted.
func addMark(patterns, others []string) []string {
	if slices.Contains(patterns, automaticPattern) || slices.Contains(others, automaticPattern) {
		return append([]string{automaticMark}, patterns...)
	}
	return patterns
}

// Visible returns p as clients see it, without the mark.
func Visible(p v2auth.Permissions) v2auth.Permissions { return dropIfMarked(p, automaticMark) }

// ForV3 returns the table that applies to v3 keys, which is t without the guest's automatic patterns.
func ForV3(t *v2auth.Table) *v2auth.Table {
	guest, exists := t.Roles[v2auth.Guest]
	if !exists {
		return t
	}
	forV3 := *t
	forV3.Roles = maps.Clone(t.Roles)
	forV3.Roles[v2auth.Guest] = dropIfMarked(guest, automaticMark, automaticPattern)
	return &forV3
}

// dropIfMarked removes patterns from each list of p that has the mark. It does not modify the lists.
func dropIfMarked(p v2auth.Permissions, patterns ...string) v2auth.Permissions {
	drop := func(list []string) []string {
		if !slices.Contains(list, automaticMark) {
			return list
		}
		return slices.DeleteFunc(slices.Clone(list), func(pattern string) bool { return slices.Contains(patterns, pattern) })
	}
	return v2auth.Permissions{Read: drop(p.Read), Write: drop(p.Write)}
}
