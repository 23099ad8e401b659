package treefile

import (
	"fmt"
	"slices"
	"unicode/utf8"
)

// The limits of every server, which its flags cannot raise.
const (
	maxTTL        int64 = 7_000_000_000 // seconds
	maxLeaseTTL   int64 = 9_000_000_000
	maxKeyBytes         = 32 << 10
	maxValueBytes       = 32 << 20
)

// Builder collects nodes in any order. The zero value is empty. It makes one tree.
type Builder struct {
	records records
	refs    []ref
}

// Add adds a node that a cluster has listed.
func (b *Builder) Add(n Node) { b.refs = append(b.refs, b.records.add(record{Node: n})) }

// Tree returns exactly the nodes that were added.
func (b *Builder) Tree(l Layout, root string) *Tree {
	var xKey, yKey []byte
	slices.SortFunc(b.refs, func(x, y ref) int {
		xKey, yKey = b.records.key(x, xKey), b.records.key(y, yKey)
		return l.compareBytes(xKey, yKey)
	})
	return &Tree{Layout: l, Root: l.Key(root), records: b.records, refs: b.refs}
}

// add adds a node of a file that holds a tree.
func (b *Builder) add(r record) error {
	switch {
	case r.Dir && r.Value != "", r.Key == "/" && !r.Dir:
		return atLine(r.line, errBothKinds(r.Key))
	case r.TTL < 0 || r.TTL > maxTTL:
		return errTTL(r, maxTTL)
	case len(r.Key) > maxKeyBytes:
		return errLongKey(r)
	case !utf8.ValidString(r.Key):
		return errorAt(r.line, "the key %q is not UTF-8", r.Key)
	case r.Key != "/":
		b.refs = append(b.refs, b.records.add(r))
	}
	return nil
}

// addExact adds a key of a file as it is, for the layout V3.
func (b *Builder) addExact(r record) error {
	switch {
	case r.Key == "":
		return errorAt(r.line, "a key is empty")
	case r.TTL < 0 || r.TTL > maxLeaseTTL:
		return errTTL(r, maxLeaseTTL)
	case len(r.Key) > maxKeyBytes:
		return errLongKey(r)
	}
	b.refs = append(b.refs, b.records.add(r))
	return nil
}

// complete returns the nodes of a file with the missing directories between them and the root. It
// fails if two of them collide.
func (b *Builder) complete(root string) (*Tree, error) {
	t := b.Tree(V2, root)
	refs := make([]ref, 0, len(t.refs)+len(t.refs)/8)
	var last record // of refs; the directories above it are in refs too
	for _, at := range t.refs {
		r := b.records.get(at)
		switch {
		case !Within(r.Key, t.Root):
			return nil, errNotBelow(r, t.Root)
		case r.Key == last.Key && r.Dir && last.Dir && (r.implied || last.implied):
			if last.implied {
				refs[len(refs)-1], last = at, r
			}
			continue
		case r.Key == last.Key:
			return nil, errTwice(r, last)
		case last.Key != "" && !last.Dir && Within(r.Key, last.Key):
			return nil, errorAt(last.line, "%w: line %d has %q", errBothKinds(last.Key), r.line, r.Key)
		}
		for end := max(len(t.Root), commonPrefix(last.Key, r.Key)); end < len(r.Key); end++ {
			if dir := r.Key[:end]; r.Key[end] == '/' && !Within(last.Key, dir) {
				refs = append(refs, b.records.add(record{Node: Node{Key: dir, Dir: true}}))
			}
		}
		refs, last = append(refs, at), r
	}
	t.records, t.refs = b.records, refs
	return t, nil
}

func errTTL(r record, limit int64) error {
	return errorAt(r.line, "%q has a TTL that is not between 0 and %d", r.Key, limit)
}

func errLongKey(r record) error {
	return errorAt(r.line, "the key %.60q… is longer than %d bytes", r.Key, maxKeyBytes)
}

func errNotBelow(r record, root string) error {
	return errorAt(r.line, "%q is not below the root %q", r.Key, root)
}

func errTwice(r, other record) error {
	return errorAt(max(r.line, other.line), "%q occurs twice, also in line %d", r.Key, min(r.line, other.line))
}

func errBothKinds(key string) error {
	return fmt.Errorf("%q is a directory and cannot also have a value", key)
}
