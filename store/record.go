package store

import (
	"encoding/binary"
	"strings"

	"github.com/witan-kv/witan/store/internal/wire"
)

// record is the stored form of a node.
type record struct {
	dir               bool
	created, modified uint64
	hasTTL            bool
	deadline          int64 // on the group clock, nanoseconds; with hasTTL
	expiration        int64 // shown to clients, Unix nanoseconds; with hasTTL
	value             string

	// What it was decoded from.
	version uint64
	stored  string
}

// The flags of an encoded record. They are part of the layout of the database.
const (
	recordDir      = 1 << iota
	recordTTL      // deadline and expiration follow
	recordModified // modified is not the version of the record (the TTL of a directory was set)
	recordEnd
)

// encode returns the record as the version of the given index.
func (r *record) encode(index uint64) string {
	b := make([]byte, 1, 1+4*binary.MaxVarintLen64) // on the stack
	b = binary.AppendUvarint(b, index-r.created)
	if r.dir {
		b[0] |= recordDir
	}
	if r.modified != index {
		b[0] |= recordModified
		b = binary.AppendUvarint(b, index-r.modified)
	}
	if r.hasTTL {
		b[0] |= recordTTL
		b = binary.AppendVarint(b, r.deadline)
		b = binary.AppendVarint(b, r.expiration)
	}
	var s strings.Builder
	s.Grow(len(b) + len(r.value))
	s.Write(b)
	s.WriteString(r.value)
	return s.String()
}

// decodeRecord is the inverse of encode. The value shares the memory of s.
func decodeRecord(s string, index uint64) (record, error) {
	in := wire.NewReader(s)
	flags := in.Byte()
	r := record{dir: flags&recordDir != 0, hasTTL: flags&recordTTL != 0, modified: index, version: index, stored: s}
	r.created = index - in.Uvarint()
	if flags&recordModified != 0 {
		r.modified = index - in.Uvarint()
	}
	if r.hasTTL {
		r.deadline, r.expiration = in.Varint(), in.Varint()
	}
	if flags >= recordEnd {
		in.Fail()
	}
	r.value = in.Rest()
	return r, in.Err()
}

// node returns the record as a client sees it when the group clock shows clock.
func (r *record) node(k Key, clock int64) *Node {
	n := &Node{Key: k, Value: r.value, Dir: r.dir, CreatedIndex: r.created, ModifiedIndex: r.modified}
	if r.hasTTL {
		n.HasTTL, n.Expiration, n.TTL = true, r.expiration, secondsLeft(r.deadline, clock)
	}
	return n
}

// equals reports whether two records have no TTL, and differ at most in their indexes.
func (r *record) equals(other *record) bool {
	return !r.hasTTL && !other.hasTTL && r.dir == other.dir && r.value == other.value
}
