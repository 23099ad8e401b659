package coord

import (
	"context"
	"slices"
)

// lookup reads keys of one directory by name. A member reads each from its own copy. A client pays a
// request for each read, so it reads ahead, which suits names that rise.
type lookup struct {
	Store
	dir   string
	ahead int // how many keys to read at once

	last  string // the name that was asked for before
	after string // where page begins; "" if there is none
	page  Page
}

// lookup returns a lookup for about n keys.
func (q Queue) lookup(dir string, n int) *lookup {
	return &lookup{Store: q.Store, dir: q.dir(dir), ahead: n}
}

// get returns a key, or the zero value.
func (l *lookup) get(ctx context.Context, name string) (Node, error) {
	if !l.inMember() && l.last != "" && l.last < name && !l.covers(name) {
		page, err := l.Get(ctx, l.dir, Read{After: l.last, Limit: l.ahead, MaxBytes: maxClaimedBytes})
		if err != nil {
			return Node{}, err
		}
		l.after, l.page = l.last, page
	}
	if l.last = name; !l.covers(name) {
		page, err := l.Get(ctx, child(l.dir, name), Read{Limit: 1, Stale: true})
		return page.Node, err
	}
	if i := slices.IndexFunc(l.page.Children, func(n Node) bool { return n.Name() == name }); i >= 0 {
		return l.page.Children[i], nil
	}
	return Node{}, nil
}

func (l *lookup) covers(name string) bool {
	return l.after != "" && l.after < name && (l.page.After == "" || name <= l.page.After)
}

// clearing returns the operation after which a key is gone. It fails if the key has come or gone since.
func (l *lookup) clearing(ctx context.Context, name string) (Op, error) {
	n, err := l.get(ctx, name)
	if n.Key == "" {
		return Op{Kind: Check, Key: child(l.dir, name), Absent: true}, err
	}
	return Op{Kind: Delete, Key: n.Key, Recursive: n.Dir}, nil
}
