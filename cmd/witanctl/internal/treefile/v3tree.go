package treefile

import (
	"fmt"
	"slices"
	"strings"
)

// This file makes and moves trees of the layout V3.

// maxNamedDirs is how many empty directories a warning names.
const maxNamedDirs = 20

// v3Tree returns the keys of a file for a key space without directories. A key expires no later
// than the directories above it would. It also returns the empty directories, which are lost.
func (b *Builder) v3Tree(root string) (_ *Tree, emptyDirs []string, _ error) {
	nested := b.Tree(V2, "/") // a directory is followed by its content
	keys := Builder{records: b.records, refs: nested.refs[:0]}
	var expiring []Node // the directories with a TTL above the current node
	var last record
	for i, at := range nested.refs {
		r := keys.records.get(at)
		expiring = slices.DeleteFunc(expiring, func(dir Node) bool { return !Within(r.Key, dir.Key) })
		named := !r.Dir || !r.implied
		switch {
		case !Within(r.Key, root):
			return nil, nil, errNotBelow(r, root)
		case named && r.Key == last.Key:
			return nil, nil, errTwice(r, last)
		case !r.Dir:
			if ttl := leastTTL(r.TTL, expiring); ttl != r.TTL {
				r.TTL = ttl
				at = keys.records.add(r)
			}
			keys.refs = append(keys.refs, at)
		case i+1 == nested.Len() || !Within(nested.At(i+1).Key, r.Key):
			emptyDirs = append(emptyDirs, r.Key)
		case r.TTL > 0:
			expiring = append(expiring, r.Node)
		}
		if named {
			last = r
		}
	}
	return keys.Tree(V3, root), emptyDirs, nil
}

func leastTTL(ttl int64, dirs []Node) int64 {
	for _, dir := range dirs {
		if ttl == 0 || dir.TTL < ttl {
			ttl = dir.TTL
		}
	}
	return ttl
}

// emptyDirsWarning names the directories that v3Tree has left out.
func emptyDirsWarning(dirs []string) string {
	text := fmt.Sprintf("v3 has no directories, so the empty ones are left out: %q", dirs[:min(len(dirs), maxNamedDirs)])
	if more := len(dirs) - maxNamedDirs; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// movedV3 is Moved for the layout V3. It replaces a prefix that all keys have, which keeps their order.
func (t *Tree) movedV3(root string) (*Tree, error) {
	moved := *t
	moved.listRoot = Below(root)
	if moved.Root = root; root == t.Root || t.Len() == 0 {
		return &moved, nil
	}
	from, to := Below(t.Root), Below(root)
	switch first := t.At(0).Key; {
	case first == t.Root && from != t.Root && to != root:
		from, to = t.Root, root
	case first == t.Root && (from != t.Root || to == ""):
		return nil, fmt.Errorf("the key %q would have no name in %q; give a target that does not end with a slash", first, root)
	case t.Root == "" && strings.HasPrefix(t.commonPrefix(), "/"):
		from = "/" // or each key would get two slashes
	}
	if len(from) >= len(t.to) {
		moved.from, moved.to = t.from+from[len(t.to):], to
	} else {
		moved.to = to + t.to[len(from):]
	}
	return &moved, nil
}

// narrowedV3 is Narrowed for the layout V3.
func (t *Tree) narrowedV3() *Tree {
	narrow := *t
	if t.Len() == 0 {
		return &narrow
	}
	shared := t.commonPrefix()
	for _, list := range t.Lists() { // their stored items must be seen
		shared = shared[:commonPrefix(shared, list)]
	}
	if t.Len() == 1 && len(t.lists) == 0 {
		narrow.Root = shared
	} else if dir := shared[:strings.LastIndexByte(shared, '/')+1]; len(dir) > len(t.Root) {
		narrow.Root = dir
	}
	return &narrow
}

// commonPrefix returns what all keys of a tree of v3 begin with. It must have one.
func (t *Tree) commonPrefix() string {
	first := t.At(0).Key
	return first[:commonPrefix(first, t.At(t.Len()-1).Key)]
}
