package mvcc

import (
	"encoding/binary"
	"strings"
)

// The first byte of a key selects its key space:
//
//	'n' len(parent) (4 bytes) parent name → a node
//	't' deadline (8 bytes) path           → an entry of the expiry queue
//	'h' index (8 bytes)                   → the history segment that ends at this index
//	'k' number (1 byte)                   → reserved for package badgerguard
//	'm'                                   → the checkpoint
//
// Numbers are big-endian, so keys sort as the numbers do. The length before the parent's path
// keeps the children of a directory adjacent and sorted by name, without their descendants in
// between. A path has the form "/a/b". The root has the path "" and is not stored.
const (
	SpaceNode     = 'n'
	SpaceExpiry   = 't'
	SpaceHistory  = 'h'
	checkpointKey = "m"
)

// The key ranges [start, end) of all nodes and of the whole expiry queue.
const (
	NodesStart  = string(SpaceNode)
	NodesEnd    = string(SpaceNode + 1)
	ExpiryStart = string(SpaceExpiry)
	ExpiryEnd   = string(SpaceExpiry + 1)
)

// ShortKeyBytes is the size of a stack buffer that fits most keys.
const ShortKeyBytes = 128

// AppendNodeKey appends the key of the node at path, which is not the root.
func AppendNodeKey(b []byte, path string) []byte {
	slash := strings.LastIndexByte(path, '/')
	b = append(b, SpaceNode)
	b = binary.BigEndian.AppendUint32(b, uint32(slash))
	b = append(b, path[:slash]...)
	return append(b, path[slash+1:]...)
}

// NodeKey returns the key of the node at path, which is not the root.
func NodeKey(path string) string {
	var buf [ShortKeyBytes]byte
	return string(AppendNodeKey(buf[:0], path))
}

// ParseNodeKey is the inverse of NodeKey. It does not check that the path is canonical.
func ParseNodeKey(key string) (path string, ok bool) {
	if len(key) < 6 || key[0] != SpaceNode {
		return "", false
	}
	n, rest := bigEndian(key[1:5]), key[5:]
	if n >= uint64(len(rest)) {
		return "", false
	}
	parent, name := rest[:n], rest[n:]
	return parent + "/" + name, !strings.Contains(name, "/")
}

// ParentLength returns the length of the parent's path in a node key.
func ParentLength(key string) int { return int(bigEndian(key[1:5])) }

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
	var buf [ShortKeyBytes]byte
	b := append(buf[:0], SpaceNode)
	b = binary.BigEndian.AppendUint32(b, uint32(parentLength))
	b = append(b, dir...)
	if parentLength > len(dir) {
		b = append(b, '/')
	}
	from = string(b)
	return from, prefixEnd(from)
}

// ExpiryKey returns the key of an entry of the expiry queue. Entries sort by deadline, then by
// path. An empty path gives the lower bound of the entries with that deadline.
func ExpiryKey(deadline int64, path string) string {
	b := make([]byte, 0, 9+len(path))
	b = append(b, SpaceExpiry)
	b = binary.BigEndian.AppendUint64(b, uint64(deadline))
	return string(append(b, path...))
}

// ParseExpiryKey is the inverse of ExpiryKey.
func ParseExpiryKey(key string) (deadline int64, path string, ok bool) {
	if len(key) < 9 || key[0] != SpaceExpiry {
		return 0, "", false
	}
	return int64(bigEndian(key[1:9])), key[9:], true
}

// HistoryKey returns the key under which an event is published and exported. On disk it is the key
// of the segment that ends with that event.
func HistoryKey(index uint64) string {
	b := make([]byte, 0, 9)
	b = append(b, SpaceHistory)
	return string(binary.BigEndian.AppendUint64(b, index))
}

// ParseHistoryKey is the inverse of HistoryKey.
func ParseHistoryKey(key string) (index uint64, ok bool) {
	if len(key) != 9 || key[0] != SpaceHistory {
		return 0, false
	}
	return bigEndian(key[1:]), true
}

// bigEndian decodes a number of up to 8 bytes without copying the string.
func bigEndian(s string) uint64 {
	var n uint64
	for i := range len(s) {
		n = n<<8 | uint64(s[i])
	}
	return n
}

// prefixEnd returns the lowest string above all strings with the given prefix, which must have a
// byte other than 0xff.
func prefixEnd(prefix string) string {
	b := []byte(prefix)
	for i := len(b) - 1; ; i-- {
		if b[i] != 0xff {
			b[i]++
			return string(b[:i+1])
		}
	}
}
