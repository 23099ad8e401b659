package flatauth

import (
	"bytes"
	"slices"
	"strings"
)

// Grant is what one user may do under one table. The zero Grant allows nothing.
type Grant struct {
	root        bool
	read, write spans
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
	for _, role := range u.Roles {
		for _, p := range t.Roles[role].Permissions {
			if p.Read && p.hasKeys() {
				g.read = append(g.read, p.span())
			}
			if p.Write && p.hasKeys() {
				g.write = append(g.write, p.span())
			}
		}
	}
	g.read, g.write = g.read.merged(), g.write.merged()
	t.grants.Store(strings.Clone(user), g)
	return g
}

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

func (g Grant) until(s spans, key []byte) (end []byte, ok bool) {
	if g.root {
		return nil, true
	}
	return s.endAfter(key)
}

// isOpenEnd reports whether a range goes on to the last key.
func isOpenEnd(rangeEnd []byte) bool { return len(rangeEnd) == 1 && rangeEnd[0] == 0 }

// hasKeys reports whether p names at least one key.
func (p Permission) hasKeys() bool {
	return len(p.Key) > 0 && (len(p.RangeEnd) == 0 || isOpenEnd(p.RangeEnd) || bytes.Compare(p.Key, p.RangeEnd) < 0)
}

func (p Permission) span() span {
	switch {
	case len(p.RangeEnd) == 0:
		return span{p.Key, slices.Concat(p.Key, []byte{0})}
	case isOpenEnd(p.RangeEnd):
		return span{p.Key, nil}
	}
	return span{p.Key, p.RangeEnd}
}

// span is the keys from begin up to, and without, end. An end of nil follows all keys.
type span struct{ begin, end []byte }

// reaches reports whether the span ends at key or later.
func (s span) reaches(key []byte) bool { return s.end == nil || bytes.Compare(s.end, key) >= 0 }

// spans is a set of keys. Once merged, the spans are in order, and there is a key between any two.
type spans []span

// merged sorts s and joins the spans that overlap or touch, in place.
func (s spans) merged() spans {
	slices.SortFunc(s, func(a, b span) int { return bytes.Compare(a.begin, b.begin) })
	out := s[:0]
	for _, next := range s {
		switch last := len(out) - 1; {
		case last < 0 || !out[last].reaches(next.begin):
			out = append(out, next)
		case next.end == nil || !out[last].reaches(next.end):
			out[last].end = next.end
		}
	}
	return out
}

// endAfter returns the end of the merged span that has key, and whether there is one.
func (s spans) endAfter(key []byte) (end []byte, ok bool) {
	i, found := slices.BinarySearchFunc(s, key, func(s span, key []byte) int { return bytes.Compare(s.begin, key) })
	if !found {
		i--
	}
	if i < 0 || s[i].end != nil && bytes.Compare(key, s[i].end) >= 0 {
		return nil, false
	}
	return s[i].end, true
}

// cover reports whether one of the merged spans has all keys of a range as in a request.
func (s spans) cover(key, rangeEnd []byte) bool {
	end, ok := s.endAfter(key)
	return ok && (end == nil || !isOpenEnd(rangeEnd) && bytes.Compare(end, rangeEnd) >= 0)
}
