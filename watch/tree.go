package watch

import (
	"strings"

	"github.com/witan-kv/witan/store"
)

// maxDepth bounds the tree nodes that one watched key can cost. The watcher of a deeper
// key is stored at the key's ancestor of this depth. That is safe, because every
// candidate must still pass Request.wants.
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
	exact     []*Watcher // watchers that are not recursive
	recursive []*Watcher
}

// add inserts w, which must not be in the tree.
func (t *tree) add(w *Watcher) {
	p := &t.root
	rest := components(w.req.Key)
	for depth := 0; rest != "" && depth < maxDepth; depth++ {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		p = p.child(name)
	}
	list := p.list(w)
	w.node, w.slot = p, len(*list)
	*list = append(*list, w)
}

// remove takes w, which must be in the tree, out of it.
func (t *tree) remove(w *Watcher) {
	p := w.node
	list := p.list(w)
	last := len(*list) - 1
	(*list)[last].slot = w.slot
	(*list)[w.slot] = (*list)[last]
	(*list)[last] = nil
	*list = (*list)[:last]
	w.node = nil
	p.prune()
}

// candidates calls f once for each watcher that e can concern: the recursive
// ones above its key, all at its key, and all below it if e removes something.
// f may remove the watcher it is given from the tree, and no other.
func (t *tree) candidates(e *store.Event, f func(*Watcher)) {
	p := &t.root
	rest := components(e.Node.Key)
	for depth := 0; rest != "" && depth < maxDepth; depth++ {
		each(&p.recursive, f)
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		if p = p.children[name]; p == nil {
			return
		}
	}
	each(&p.exact, f)
	each(&p.recursive, f)
	if e.Action.Removes() {
		p.eachBelow(f)
	}
}

func (p *treeNode) eachBelow(f func(*Watcher)) {
	for _, c := range p.children {
		each(&c.exact, f)
		each(&c.recursive, f)
		c.eachBelow(f)
	}
}

// each calls f for every watcher in list. It iterates backwards, so that if f removes a watcher,
// the one that takes its slot has already been visited.
func each(list *[]*Watcher, f func(*Watcher)) {
	for i := len(*list) - 1; i >= 0; i-- {
		f((*list)[i])
	}
}

// list returns the list of p that w belongs to.
func (p *treeNode) list(w *Watcher) *[]*Watcher {
	if w.req.Recursive {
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
