package undo

import (
	"context"
	"strings"

	"github.com/witan-kv/witan/internal/changelist"
)

// maxSeparateReads is the number of keys up to which reading each is preferred to listing their common directory,
// which may hold any number of other keys.
const maxSeparateReads = 16

// entry is what a plan knows of one path: a key of the change, or a directory above such a key.
type entry struct {
	key    string
	parent *entry // nil at the top, and in v3
	edit   *edit  // nil for a directory that the change did not touch

	now          *Node // nil if it does not exist; it has its value only if asNew is true
	asOld, asNew bool  // now is the state before the change, or the state after it
	listed       bool  // a walk has covered the path, so it needs no lookup
	denied       bool  // the caller may not read it

	occupied bool   // it holds a node that stays
	needed   uint64 // an index at which it held a key that is to be restored, or 0
	lapsed   bool   // it had a TTL then, and has been deleted or has expired since
	lifted   bool   // it would be lapsed, but Request.WithoutTTL applies to it
	verdict  verdict
}

// present holds the entries of a plan. Its memory depends on the change, and not on the keys around it.
type present struct {
	*Change
	byKey   map[string]*entry
	entries []*entry // in the order of ComparePaths

	anyLapsed bool // some entry is lapsed
}

func (c *Change) readPresent(ctx context.Context) (*present, error) {
	p := &present{Change: c, byKey: make(map[string]*entry, len(c.edits))}
	var tops []*entry
	for _, e := range c.edits {
		en := p.add(e.Key)
		en.edit = e
		for dir := en.parent; dir != nil && e.Old != nil; dir = dir.parent {
			dir.needed = max(dir.needed, e.first-1)
		}
		if len(tops) == 0 || c.Layout == V3 || !Within(e.Key, tops[len(tops)-1].key) {
			tops = append(tops, en)
		}
	}
	if err := p.read(ctx, tops); err != nil {
		return nil, err
	}
	for _, en := range p.entries {
		if err := p.complete(ctx, en); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// add returns the entry of a key. It creates the entries of the key's parents first.
func (p *present) add(key string) *entry {
	if en := p.byKey[key]; en != nil {
		return en
	}
	en := &entry{key: key}
	if end := strings.LastIndexByte(key, '/'); p.Layout == V2 && end > 0 {
		en.parent = p.add(key[:end])
	}
	p.byKey[key] = en
	p.entries = append(p.entries, en)
	return en
}

// read reads the given keys and directories with few requests. If the caller may not list their common directory,
// it tries again with each half.
func (p *present) read(ctx context.Context, tops []*entry) error {
	if len(tops) <= maxSeparateReads {
		return p.readEach(ctx, tops)
	}
	half := len(tops) / 2
	common := func(part []*entry) string { return p.Layout.Common(part[0].key, part[len(part)-1].key) }
	// A move between two top-level directories is no reason to list the whole cluster.
	clustered := len(common(tops)) <= 1 && (len(common(tops[:half])) > 1 || len(common(tops[half:])) > 1)
	if !clustered {
		if err := p.walk(ctx, common(tops)); !p.source.IsDenied(err) {
			return err
		}
	}
	if err := p.read(ctx, tops[:half]); err != nil {
		return err
	}
	return p.read(ctx, tops[half:])
}

func (p *present) readEach(ctx context.Context, tops []*entry) error {
	for _, en := range tops {
		read := p.lookup
		if isDir(en.edit.Old) || isDir(en.edit.New) {
			read = p.walk
		}
		if err := read(ctx, en.key); err != nil {
			return err
		}
	}
	return nil
}

func (p *present) lookup(ctx context.Context, key string) error {
	n, err := p.source.Lookup(ctx, key, 0)
	if n != nil {
		p.note(*n)
	}
	return err
}

func (p *present) walk(ctx context.Context, root string) error {
	if err := p.source.Walk(ctx, root, p.note); err != nil {
		return err
	}
	for _, en := range p.entries {
		en.listed = en.listed || Within(en.key, root)
	}
	return nil
}

// note takes a present node.
func (p *present) note(n Node) {
	en := p.byKey[n.Key]
	if en == nil {
		for dir := range p.Layout.parents(n.Key) {
			if above := p.byKey[dir]; above != nil {
				above.occupied = true
				break
			}
		}
		return
	}
	// The strings of n are not kept, because they may be large or share the memory of a whole page.
	en.now = &Node{Key: en.key, Dir: n.Dir, TTL: n.TTL, Lease: n.Lease, Index: n.Index}
	if en.edit == nil {
		return
	}
	state := changelist.State{Value: n.Value, Dir: n.Dir, Expires: n.expires()}
	en.asOld = en.edit.Old != nil && *en.edit.Old == state
	en.asNew = en.edit.New != nil && *en.edit.New == state
	if en.asNew {
		en.now.Value = en.edit.New.Value
	}
}

// complete reads what the listings have not shown of an entry. Its parent must be complete.
func (p *present) complete(ctx context.Context, en *entry) (err error) {
	if en.edit != nil && en.now == nil {
		en.asOld = en.edit.Old == nil
		en.asNew = en.edit.New == nil
	}
	if en.edit == nil && !en.listed {
		err = p.lookup(ctx, en.key)
	}
	if err == nil {
		en.lapsed, err = p.hasLapsed(ctx, en)
	}
	if en.lapsed && p.WithoutTTL && !en.below(func(dir *entry) bool { return dir.lifted }) {
		en.lapsed = false
		en.lifted = true
	}
	p.anyLapsed = p.anyLapsed || en.lapsed
	if p.source.IsDenied(err) {
		en.denied = true
		return nil
	}
	return err
}

// hasLapsed reports whether a directory had a TTL before the change, and has been deleted or has expired since.
// A list of changes leaves such directories out, so it may have to read the past.
func (p *present) hasLapsed(ctx context.Context, dir *entry) (bool, error) {
	switch {
	case dir.needed == 0, dir.now != nil && dir.now.Index <= dir.needed:
		return false, nil
	case dir.edit != nil && dir.edit.Old != nil:
		return dir.edit.Old.Expires, nil
	}
	then, err := p.source.Lookup(ctx, dir.key, dir.needed)
	if err != nil {
		return false, err
	}
	// The directory did exist. If its version is unknown, that is because those with a TTL do not outlast the history.
	return then == nil || then.expires(), nil
}

func isDir(s *changelist.State) bool { return s != nil && s.Dir }
