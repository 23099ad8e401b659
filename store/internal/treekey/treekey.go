// Package treekey maps the nodes of the tree and their deadlines to keys of the database.
//
//	'n' len(parent) (4 bytes) parent name → a node
//	't' deadline (8 bytes) path           → an entry of the expiry queue
//
// Numbers are big-endian, so keys sort as the numbers do. The length before the parent's path
// keeps the children of a directory adjacent and sorted by name, without their descendants in
// between. A path has the form "/a/b". The root has the path "" and is not stored.
package treekey

import (
	"encoding/binary"
	"strings"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// The first bytes of the keys, and the key ranges [start, end) of all nodes and of the expiry queue.
const (
	SpaceNode  = mvcc.SpaceVersioned
	NodesStart = mvcc.VersionedStart
	NodesEnd   = mvcc.VersionedEnd

	SpaceExpiry = mvcc.SpaceCurrent
	ExpiryStart = mvcc.CurrentStart
	ExpiryEnd   = mvcc.CurrentEnd
)

// AppendNode appends the key of the node at path, which is not the root.
func AppendNode(b []byte, path string) []byte {
	slash := strings.LastIndexByte(path, '/')
	b = append(b, SpaceNode)
	b = binary.BigEndian.AppendUint32(b, uint32(slash))
	b = append(b, path[:slash]...)
	return append(b, path[slash+1:]...)
}

// Node returns the key of the node at path, which is not the root.
func Node(path string) string {
	var buf [mvcc.ShortKeyBytes]byte
	return string(AppendNode(buf[:0], path))
}

// ParseNode is the inverse of Node. It does not check that the path is canonical.
func ParseNode(key string) (path string, ok bool) {
	if len(key) < 6 || key[0] != SpaceNode {
		return "", false
	}
	n, rest := wire.BigEndian(key[1:5]), key[5:]
	if n >= uint64(len(rest)) {
		return "", false
	}
	parent, name := rest[:n], rest[n:]
	return parent + "/" + name, !strings.Contains(name, "/")
}

// ParentLength returns the length of the parent's path in a node key.
func ParentLength(key string) int { return int(wire.BigEndian(key[1:5])) }

// ParentPath returns the path of the parent of the node that a node key or an expiry key refers
// to. It returns "" for other keys.
func ParentPath(key string) string {
	switch {
	case len(key) >= 5 && key[0] == SpaceNode:
		return key[5:min(5+ParentLength(key), len(key))]
	case len(key) > 9 && key[0] == SpaceExpiry:
		path := key[9:]
		return path[:max(strings.LastIndexByte(path, '/'), 0)]
	}
	return ""
}

// ChildRange returns the key range of the children of dir. A child's key is from plus its name.
func ChildRange(dir string) (from, to string) { return DescendantRange(dir, len(dir)) }

// DescendantRange returns the key range of those nodes below dir whose parent's path has the given
// length. A subtree occupies one range for each such length.
func DescendantRange(dir string, parentLength int) (from, to string) {
	var buf [mvcc.ShortKeyBytes]byte
	b := append(buf[:0], SpaceNode)
	b = binary.BigEndian.AppendUint32(b, uint32(parentLength))
	b = append(b, dir...)
	if parentLength > len(dir) {
		b = append(b, '/')
	}
	both := string(appendPrefixEnd(b, b))
	return both[:len(b)], both[len(b):]
}

// Expiry returns the key of an entry of the expiry queue. Entries sort by deadline, then by
// path. An empty path gives the lower bound of the entries with that deadline.
func Expiry(deadline int64, path string) string {
	b := make([]byte, 0, 9+len(path))
	b = append(b, SpaceExpiry)
	b = binary.BigEndian.AppendUint64(b, uint64(deadline))
	return string(append(b, path...))
}

// ParseExpiry is the inverse of Expiry.
func ParseExpiry(key string) (deadline int64, path string, ok bool) {
	if len(key) < 9 || key[0] != SpaceExpiry {
		return 0, "", false
	}
	return int64(wire.BigEndian(key[1:9])), key[9:], true
}

// appendPrefixEnd appends the lowest key above all keys with the given prefix, which must have a
// byte other than 0xff.
func appendPrefixEnd(b, prefix []byte) []byte {
	last := len(prefix) - 1
	for prefix[last] == 0xff {
		last--
	}
	return append(append(b, prefix[:last]...), prefix[last]+1)
}
