// Package snapshot encodes and decodes the stream that copies a store to another replica.
//
// The stream has this format; lengths, indexes and the count are varints:
//
//	"WITN" format length checkpoint
//	records, sorted by key, newest version first:
//	    1 length key index length value
//	    2 length key index                  a tombstone
//	0 count
//	CRC-32C of all earlier bytes, 4 bytes little-endian
//
// The checkpoint is opaque to this package. The records are those of mvcc.View.Export, and then the
// journal, if there is one.
package snapshot

import (
	"bytes"
	"errors"

	"github.com/witan-kv/witan/internal/formats"
)

const (
	magic     = "WITN"
	format    = formats.SnapshotHistory
	oldFormat = formats.SnapshotPlain // still read; its history has no times, users or batches
)

// The first byte of a record.
const (
	kindEnd       = 0
	kindValue     = 1
	kindTombstone = 2
)

const bufferSize = 256 << 10

// ErrInvalid is wrapped by every error of a Reader except io.EOF.
var ErrInvalid = errors.New("store: bad snapshot")

// ContainsMagic reports whether b contains the first bytes of a snapshot in a known format.
func ContainsMagic(b []byte) bool {
	return bytes.Contains(b, append([]byte(magic), format)) ||
		bytes.Contains(b, append([]byte(magic), oldFormat))
}
