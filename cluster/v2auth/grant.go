package v2auth

import (
	"slices"
	"strings"

	"github.com/witan-kv/witan/store"
)

// Caller is the verified identity of a request. The zero Caller has presented no credentials.
type Caller struct {
	User string
	// Hash is the hash that the password matched, or "" after a client
	// certificate. The caller loses all access when the password changes.
	Hash string
}

// Grant is what a caller may do under one table. The zero Grant allows nothing.
type Grant struct {
	table *Table
	roles []string
	root  bool
}

var guestRoles = []string{Guest}

// Grant returns what c may do. While auth is disabled that is everything.
func (t *Table) Grant(c Caller) Grant {
	switch {
	case !t.Enabled:
		return Grant{root: true}
	case c.User == "":
		return Grant{table: t, roles: guestRoles}
	}
	u, ok := t.Users[c.User]
	if !ok || c.Hash != "" && c.Hash != u.Hash {
		return Grant{}
	}
	return Grant{table: t, roles: u.Roles, root: slices.Contains(u.Roles, Root)}
}

// IsRoot reports whether everything is allowed, administration included.
func (g Grant) IsRoot() bool { return g.root }

// Roles returns the sorted names of the caller's roles.
func (g Grant) Roles() []string { return sortedSet(g.roles) }

// Permissions returns the patterns of all the caller's roles together.
func (g Grant) Permissions() Permissions {
	if g.root {
		return Everything()
	}
	var read, write []string
	for _, role := range g.roles {
		read = append(read, g.table.Roles[role].Read...)
		write = append(write, g.table.Roles[role].Write...)
	}
	marks := []string{""} // see Permissions
	return Permissions{Read: without(sortedSet(read), marks), Write: without(sortedSet(write), marks)}
}

// Coverage says which part of the tree at a key is granted. For the key /a, the
// pattern "/a" gives Node, "/a/*" gives Below, and "/a*" gives both.
type Coverage struct {
	Node  bool // the key itself
	Below bool // every key below it, at any depth
}

// Reads returns what the caller may read at k.
func (g Grant) Reads(k store.Key) Coverage {
	c := Coverage{Node: g.root, Below: g.root}
	for _, role := range g.roles {
		c.add(g.table.Roles[role].Read, k)
	}
	return c
}

// Writes returns what the caller may write at k.
func (g Grant) Writes(k store.Key) Coverage {
	c := Coverage{Node: g.root, Below: g.root}
	for _, role := range g.roles {
		c.add(g.table.Roles[role].Write, k)
	}
	return c
}

func (c *Coverage) add(patterns []string, k store.Key) {
	key := k.String()
	for _, pattern := range patterns {
		prefix, wildcard := strings.CutSuffix(pattern, "*")
		switch {
		case wildcard && strings.HasPrefix(key, prefix):
			c.Node, c.Below = true, true
			return
		case wildcard:
			c.Below = c.Below || namesKey(prefix, k)
		default:
			c.Node = c.Node || namesKey(pattern, k)
		}
	}
}

// namesKey reports whether text is k, with or without a trailing slash.
func namesKey(text string, k store.Key) bool {
	if k.IsRoot() {
		return text == "/"
	}
	return strings.TrimSuffix(text, "/") == k.String()
}
