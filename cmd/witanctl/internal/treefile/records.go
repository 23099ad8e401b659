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
)

// ref says where a record begins.
type ref struct{ chunk, offset uint32 }

// records packs records into strings, at about 10 bytes more than key and value and without
// pointers. A map of nodes takes some 200 bytes more.
//
// A record is the length of the key, the key, flags, TTL, index, line, the length of the value and
// the value. All numbers are uvarints.
type records struct {
	chunks []string
	open   *strings.Builder // the shared chunk that is being filled
	openAt int              // its position in chunks
	head   []byte           // scratch space
}

func (s *records) add(r record) ref {
	var flags uint64
	if r.Dir {
		flags |= flagDir
	}
	if r.implied {
		flags |= flagImplied
	}
	s.head = append(binary.AppendUvarint(s.head[:0], uint64(len(r.Key))), r.Key...)
	for _, number := range [...]uint64{flags, uint64(r.TTL), r.Index, uint64(r.line), uint64(len(r.Value))} {
		s.head = binary.AppendUvarint(s.head, number)
	}
	size := len(s.head) + len(r.Value)
	if size > chunkBytes/16 {
		s.chunks = append(s.chunks, string(s.head)+r.Value)
		return ref{chunk: uint32(len(s.chunks) - 1)}
	}
	if s.open == nil || s.open.Len()+size > chunkBytes {
		s.open, s.openAt, s.chunks = new(strings.Builder), len(s.chunks), append(s.chunks, "")
		s.open.Grow(chunkBytes)
	}
	at := ref{chunk: uint32(s.openAt), offset: uint32(s.open.Len())}
	s.open.Write(s.head)
	s.open.WriteString(r.Value)
	s.chunks[s.openAt] = s.open.String()
	return at
}

func (s *records) key(at ref) string {
	length, rest := cutNumber(s.chunks[at.chunk][at.offset:])
	return rest[:length]
}

// get returns a record whose strings share the memory of its chunk.
func (s *records) get(at ref) record {
	length, rest := cutNumber(s.chunks[at.chunk][at.offset:])
	key := rest[:length]
	flags, rest := cutNumber(rest[length:])
	ttl, rest := cutNumber(rest)
	index, rest := cutNumber(rest)
	line, rest := cutNumber(rest)
	length, rest = cutNumber(rest)
	return record{
		Node: Node{Key: key, Value: rest[:length], Dir: flags&flagDir != 0, TTL: int64(ttl), Index: index},
		line: int(line), implied: flags&flagImplied != 0,
	}
}

func cutNumber(s string) (number uint64, rest string) {
	number, size := binary.Uvarint([]byte(s[:min(len(s), binary.MaxVarintLen64)]))
	return number, s[size:]
}
