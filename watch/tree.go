package watch

import (
	"slices"
	"strings"

	"github.com/witan-kv/witan/store"
)

// maxDepth bounds the tree nodes that one watched key can cost. The watcher of a deeper
// key is stored at the key's ancestor of this depth. That is safe, because every
// candidate must still pass Scope.Includes.
const maxDepth = 32

// tree is a trie of the live watchers, by key component. Finding the watchers of an
// event takes one step per component, however many watch other keys. The watchers below
// a removed directory are its subtree.
type tree struct {
	root treeNode
}

// treeNode is a watched key or an ancestor of one.
//
// Invariant: every node except the root has watchers or children.
type treeNode struct {
	parent    *treeNode
	name      string // last component of its key
	children  map[string]*treeNode
	exact     []*watcher // watchers that are not recursive
	recursive []*watcher
}

// Add implements hub.Registry.
func (t *tree) Add(w *watcher) {
	f := w.Filter()
	p := &t.root
	rest := components(f.scope.Key)
	for depth := 0; rest != "" && depth < maxDepth; depth++ {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		p = p.child(name)
	}
	list := p.list(f)
	f.node, f.slot = p, len(*list)
	*list = append(*list, w)
}

// Remove implements hub.Registry.
func (t *tree) Remove(w *watcher) {
	f := w.Filter()
	p := f.node
	list := p.list(f)
	last := len(*list) - 1
	(*list)[last].Filter().slot = f.slot
	(*list)[f.slot] = (*list)[last]
	(*list)[last] = nil
	*list = (*list)[:last]
	f.node = nil
	p.prune()
}

// AppendMatching implements hub.Registry. The candidates are the recursive watchers above e's key,
// all at its key, and all below it if e removes something.
func (t *tree) AppendMatching(dst []*watcher, e *store.Event) []*watcher {
	p := &t.root
	rest := components(e.Node.Key)
	for depth := 0; rest != "" && depth < maxDepth; depth++ {
		dst = appendMatching(dst, p.recursive, e)
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		if p = p.children[name]; p == nil {
			return dst
		}
	}
	return p.appendAt(dst, e)
}

// appendAt appends the watchers at p that want e, and those below p if e removes something.
func (p *treeNode) appendAt(dst []*watcher, e *store.Event) []*watcher {
	dst = appendMatching(dst, p.exact, e)
	dst = appendMatching(dst, p.recursive, e)
	if e.Action.Removes() {
		for _, c := range p.children {
			dst = c.appendAt(dst, e)
		}
	}
	return dst
}

// appendMatching appends the candidates that want e. Matching the removal of a directory can be
// costly, so consecutive watchers with the same scope share one result. It goes backwards, because
// long polls are removed in this order, and removing the last of a list moves no other.
func appendMatching(dst, candidates []*watcher, e *store.Event) []*watcher {
	var asked *store.Scope
	var wanted bool
	for _, w := range slices.Backward(candidates) {
		if scope := &w.Filter().scope; asked == nil || *scope != *asked {
			asked, wanted = scope, scope.Includes(e)
		}
		if wanted {
			dst = append(dst, w)
		}
	}
	return dst
}

// list returns the list of p that the watcher with the filter f belongs to.
func (p *treeNode) list(f *filter) *[]*watcher {
	if f.scope.Recursive {
		return &p.recursive
	}
	return &p.exact
}

// child returns the named child, and creates it if needed.
func (p *treeNode) child(name string) *treeNode {
	c := p.children[name]
	if c == nil {
		c = &treeNode{parent: p, name: name}
		if p.children == nil {
			p.children = make(map[string]*treeNode, 1)
		}
		p.children[name] = c
	}
	return c
}

// prune removes p and its ancestors as long as they are empty.
func (p *treeNode) prune() {
	for p.parent != nil && len(p.exact) == 0 && len(p.recursive) == 0 && len(p.children) == 0 {
		delete(p.parent.children, p.name)
		p = p.parent
	}
	if len(p.children) == 0 {
		p.children = nil // maps do not shrink by themselves
	}
}

// components returns the key without its leading slash, "" for the root.
func components(k store.Key) string { return k.String()[1:] }
