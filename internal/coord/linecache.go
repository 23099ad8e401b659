package coord

import (
	"context"
	"slices"
)

const (
	// longLine is the number of contenders above which following the changes costs less than listing.
	longLine = 16
	// maxChanges is the most changes that are read to bring a cache up to date. After more it begins anew.
	maxChanges = 1000
)

// lineCache has the contenders of a long line, so that joining it and being admitted cost the same at
// any length. It lasts while a request of this member is in the line. Its TTLs are out of date.
type lineCache struct{ Listing }

// look shows the contenders to see, which must not keep them. They include every change up to the
// index since, at which the caller has joined. So all older contenders are known, and a stale read will do.
func (k Line) look(ctx context.Context, cache *slot[lineCache], since uint64, see func(Listing)) error {
	if cache == nil {
		l, err := k.Contenders(ctx, k.Dir, false)
		see(l)
		return err
	}
	if !cache.busy.take(ctx, Forever) {
		return ctx.Err()
	}
	defer cache.busy.give()
	c := &cache.value
	if len(c.Nodes) <= longLine || !c.follow(ctx, k.Terms) || c.Index < since {
		l, err := k.Contenders(ctx, k.Dir, true)
		if err != nil {
			return err
		}
		c.Listing = l
	}
	see(c.Listing)
	return nil
}

// follow applies the changes since the last look, and reports whether the cache is up to date.
func (c *lineCache) follow(ctx context.Context, t Terms) bool {
	changes, index, err := t.Keys.Changes(ctx, t.Dir, c.Index, maxChanges, 0)
	if err != nil || !canFollow(changes) {
		return false
	}
	for _, change := range changes {
		if isIn(t.Dir, change.Key) {
			change.Value = ""
			c.apply(change)
		}
	}
	c.Index = index
	return true
}

// canFollow reports whether the changes are all that there are, and each concerns one key.
func canFollow(changes []Change) bool {
	return len(changes) < maxChanges && !slices.ContainsFunc(changes, func(change Change) bool { return change.Dir })
}

func (c *lineCache) apply(change Change) {
	if !change.IsNew {
		switch i := c.find(change.Node); {
		case i == 0: // the usual release, which need not move the others
			c.Nodes = c.Nodes[1:]
		case i > 0:
			c.Nodes = slices.Delete(c.Nodes, i, i+1)
		}
	}
	if !change.Removed && change.Expires {
		i, _ := slices.BinarySearchFunc(c.Nodes, change.Created, createdAt)
		c.Nodes = slices.Insert(c.Nodes, i, change.Node)
	}
}

// find returns the position of n's key, or -1. A set gives a key another index of creation.
func (c *lineCache) find(n Node) int {
	if i, found := slices.BinarySearchFunc(c.Nodes, n.Created, createdAt); found && c.Nodes[i].Key == n.Key {
		return i
	}
	return slices.IndexFunc(c.Nodes, func(other Node) bool { return other.Key == n.Key })
}
