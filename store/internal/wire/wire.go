// Package wire provides the varints, strings and checksums that the binary formats of the store
// are built from.
package wire

import (
	"encoding/binary"
	"errors"
	"hash"
	"hash/crc32"
	"strings"
)

// ErrMalformed is returned by decoders for bytes that no encoder can have written.
var ErrMalformed = errors.New("malformed")

// Reader decodes values from a string. After the first failed read all reads return zero values,
// so a decoder needs to check for an error only once, at its end.
type Reader struct {
	rest string
	err  error
}

// NewReader returns a Reader of s. It is a value so that it can stay on the caller's stack.
func NewReader(s string) Reader { return Reader{rest: s} }

// Rest returns the unread input.
func (r *Reader) Rest() string { return r.rest }

// Err returns ErrMalformed if a read has failed.
func (r *Reader) Err() error { return r.err }

// Fail marks the input as malformed. A decoder calls it for a value that it cannot accept.
func (r *Reader) Fail() {
	r.err = ErrMalformed
	r.rest = ""
}

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if r.rest == "" {
		r.Fail()
		return 0
	}
	b := r.rest[0]
	r.rest = r.rest[1:]
	return b
}

// Uvarint reads a number written by binary.AppendUvarint.
func (r *Reader) Uvarint() uint64 {
	var n uint64
	for i := 0; i < len(r.rest) && i < binary.MaxVarintLen64; i++ {
		b := r.rest[i]
		if i == binary.MaxVarintLen64-1 && b > 1 {
			break
		}
		n |= uint64(b&0x7f) << (7 * i)
		if b < 0x80 {
			r.rest = r.rest[i+1:]
			return n
		}
	}
	r.Fail()
	return 0
}

// Varint reads a number written by binary.AppendVarint.
func (r *Reader) Varint() int64 {
	n := r.Uvarint()
	return int64(n>>1) ^ -int64(n&1)
}

// Text reads a string written by AppendText. The result shares memory with the input.
func (r *Reader) Text() string {
	n := r.Uvarint()
	if n > uint64(len(r.rest)) {
		r.Fail()
		return ""
	}
	s := r.rest[:n]
	r.rest = r.rest[n:]
	return s
}

// End returns ErrMalformed if a read has failed or if input remains.
func (r *Reader) End() error {
	if r.err == nil && r.rest != "" {
		r.Fail()
	}
	return r.err
}

// AppendText appends s with its length in front.
func AppendText(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

// BigEndian decodes a number of up to 8 bytes without copying the string.
func BigEndian(s string) uint64 {
	var n uint64
	for i := range len(s) {
		n = n<<8 | uint64(s[i])
	}
	return n
}

// MaxPathBytes is the length of the longest key in any format.
const MaxPathBytes = 32_768

// CanonicalPath reports whether path is a key in its stored form: empty for the root, otherwise
// components that each follow a slash and are not empty, "." or "..".
func CanonicalPath(path string) bool {
	for path != "" {
		if path[0] != '/' {
			return false
		}
		name := path[1:]
		if slash := strings.IndexByte(name, '/'); slash >= 0 {
			name = name[:slash]
		}
		if name == "" || name == "." || name == ".." {
			return false
		}
		path = path[1+len(name):]
	}
	return true
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the CRC-32C of b.
func Checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

// NewHash returns a hash that computes the Checksum of a stream.
func NewHash() hash.Hash32 { return crc32.New(castagnoli) }
