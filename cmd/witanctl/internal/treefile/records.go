package treefile

import (
	"encoding/binary"
	"strings"
)

// chunkBytes is the size of a chunk that records share. A record above a sixteenth of it gets its own.
const chunkBytes = 256 << 10

// record is a node with what the checks of a file need.
type record struct {
	Node
	line    int  // in the file; 0 if there is none
	implied bool // a directory that may also be named elsewhere
}

const (
	flagDir = 1 << iota
	flagImplied
	flagNumbers
	flagLease
)

// ref says where a record begins.
type ref struct{ chunk, offset uint32 }

// records packs records into strings, without pointers. A map of nodes would take some 200 bytes
// more for each, and whole keys would take more than a nested document does.
//
// So a key shares a prefix with a base, an earlier record of its chunk that has a whole key. A
// record is these uvarints and strings:
//
//	length of the shared prefix; if that is not 0, the distance back to the base's key
//	length of the rest of the key; that rest
//	flags; with flagNumbers, TTL and index; with flagLease, the lease; line; length of the value; the value
type records struct {
	chunks []string
	open   *strings.Builder // the shared chunk that is being filled
	openAt int              // its position in chunks
	base   string           // the last whole key in it
	baseAt int              // the offset of that key
	last   string           // the key that was added last
	head   []byte           // scratch space
}

// newBaseGain is how many more bytes a key must share with the one before than with the base to become the base.
const newBaseGain = 8

func (s *records) add(r record) ref {
	size := len(r.Key) + len(r.Value) + 9*binary.MaxVarintLen64 // at most
	if size > chunkBytes/16 {
		s.chunks = append(s.chunks, string(s.encodeHead(r, 0, 0))+r.Value)
		return ref{chunk: uint32(len(s.chunks) - 1)}
	}
	if s.open == nil || s.open.Len()+size > chunkBytes {
		s.open, s.openAt, s.chunks, s.base = new(strings.Builder), len(s.chunks), append(s.chunks, ""), ""
		s.open.Grow(chunkBytes)
	}
	at := s.open.Len()
	shared := commonPrefix(s.base, r.Key)
	if commonPrefix(s.last, r.Key) >= shared+newBaseGain {
		shared = 0
	}
	if s.last = r.Key; shared == 0 {
		s.base, s.baseAt = r.Key, at+1+len(binary.AppendUvarint(s.head[:0], uint64(len(r.Key))))
	}
	s.open.Write(s.encodeHead(r, shared, at-s.baseAt))
	s.open.WriteString(r.Value)
	s.chunks[s.openAt] = s.open.String()
	return ref{chunk: uint32(s.openAt), offset: uint32(at)}
}

// encodeHead returns all of a record but its value. The result is valid until the next call.
func (s *records) encodeHead(r record, shared, distance int) []byte {
	b := binary.AppendUvarint(s.head[:0], uint64(shared))
	if shared > 0 {
		b = binary.AppendUvarint(b, uint64(distance))
	}
	b = append(binary.AppendUvarint(b, uint64(len(r.Key)-shared)), r.Key[shared:]...)
	var flags byte
	if r.Dir {
		flags |= flagDir
	}
	if r.implied {
		flags |= flagImplied
	}
	if r.Lease != 0 {
		flags |= flagLease
	}
	if r.TTL == 0 && r.Index == 0 {
		b = append(b, flags)
	} else {
		b = binary.AppendUvarint(binary.AppendUvarint(append(b, flags|flagNumbers), uint64(r.TTL)), r.Index)
	}
	if r.Lease != 0 {
		b = binary.AppendUvarint(b, uint64(r.Lease))
	}
	s.head = binary.AppendUvarint(binary.AppendUvarint(b, uint64(r.line)), uint64(len(r.Value)))
	return s.head
}

// cutKey returns the two parts of a record's key, and what follows them.
func (s *records) cutKey(at ref) (prefix, suffix, rest string) {
	chunk := s.chunks[at.chunk]
	shared, rest := cutNumber(chunk[at.offset:])
	if shared > 0 {
		var distance uint64
		distance, rest = cutNumber(rest)
		prefix = chunk[uint64(at.offset)-distance:][:shared]
	}
	length, rest := cutNumber(rest)
	return prefix, rest[:length], rest[length:]
}

// key returns the key of a record in the memory of buffer.
func (s *records) key(at ref, buffer []byte) []byte {
	prefix, suffix, _ := s.cutKey(at)
	return append(append(buffer[:0], prefix...), suffix...)
}

// get returns a record whose value shares the memory of its chunk.
func (s *records) get(at ref) record {
	prefix, suffix, rest := s.cutKey(at)
	flags, rest := cutNumber(rest)
	var ttl, index, lease uint64
	if flags&flagNumbers != 0 {
		ttl, rest = cutNumber(rest)
		index, rest = cutNumber(rest)
	}
	if flags&flagLease != 0 {
		lease, rest = cutNumber(rest)
	}
	line, rest := cutNumber(rest)
	length, rest := cutNumber(rest)
	return record{
		Node: Node{Key: prefix + suffix, Value: rest[:length], Dir: flags&flagDir != 0, TTL: int64(ttl), Lease: int64(lease), Index: index},
		line: int(line), implied: flags&flagImplied != 0,
	}
}

func cutNumber(s string) (number uint64, rest string) {
	if s[0] < 0x80 {
		return uint64(s[0]), s[1:]
	}
	number, size := binary.Uvarint([]byte(s[:min(len(s), binary.MaxVarintLen64)]))
	return number, s[size:]
}
