package v3auth

import (
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/keyrange"
)

// Grant is what one user may do under one table. The zero Grant allows nothing.
type Grant struct {
	root        bool
	read, write rangeSet
}

// Grant returns the union of the roles of a user. It is computed once for each table and user, so it is
// cheap enough for every request. An unknown user may do nothing. It does not look at Enabled.
func (t *Table) Grant(user string) Grant {
	if g, ok := t.grants.Load(user); ok {
		return g.(Grant)
	}
	u, exists := t.Users[user]
	if !exists {
		return Grant{}
	}
	g := Grant{root: slices.Contains(u.Roles, Root)}
	var read, write []keyrange.Range
	for _, role := range u.Roles {
		for _, p := range t.Roles[role].Permissions {
			if p.Read && p.hasKeys() {
				read = append(read, p.keys())
			}
			if p.Write && p.hasKeys() {
				write = append(write, p.keys())
			}
		}
	}
	g.read, g.write = union(read), union(write)
	t.grants.Store(strings.Clone(user), g)
	return g
}

// GrantOf returns the grant of some ranges, none of which is empty. It reorders the lists.
func GrantOf(read, write []keyrange.Range) Grant {
	return Grant{read: union(read), write: union(write)}
}

// RootGrant returns the grant of the role root.
func RootGrant() Grant { return Grant{root: true} }

// WritesAny reports whether some key may be written.
func (g Grant) WritesAny() bool { return g.root || len(g.write) > 0 }

// ReadsAny reports whether some key may be read.
func (g Grant) ReadsAny() bool { return g.root || len(g.read) > 0 }

// Root reports whether the user has the role root.
func (g Grant) Root() bool { return g.root }

// Reads reports whether a key, or the whole of a range as in a request, may be read. A range
// that ends before it begins counts as its first key, and only root may name the empty key.
func (g Grant) Reads(key, rangeEnd []byte) bool { return g.root || g.read.cover(key, rangeEnd) }

// Writes is like Reads, for writing.
func (g Grant) Writes(key, rangeEnd []byte) bool { return g.root || g.write.cover(key, rangeEnd) }

// ReadsUntil reports whether key may be read, and returns the first key after it that may not, or nil.
func (g Grant) ReadsUntil(key []byte) (end []byte, ok bool) { return g.until(g.read, key) }

// WritesUntil is like ReadsUntil, for writing.
func (g Grant) WritesUntil(key []byte) (end []byte, ok bool) { return g.until(g.write, key) }

func (g Grant) until(s rangeSet, key []byte) (end []byte, ok bool) {
	if g.root {
		return nil, true
	}
	return s.endAfter(key)
}

// hasKeys reports whether p names at least one key.
func (p Permission) hasKeys() bool { return len(p.Key) > 0 && !p.keys().Empty() }

func (p Permission) keys() keyrange.Range { return keyrange.Of(p.Key, p.RangeEnd) }
