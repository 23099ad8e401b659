package flat

import (
	"encoding/binary"
	"fmt"
	"strings"
	"unsafe"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// The keys in mvcc. Numbers in them are big-endian.
//
//	"nk" key                   → its record
//	"nv" piece (1 byte) key    → a piece of its value, if that is longer than inlineBytes
//	"nw" piece (4 bytes)       → a piece of a revision's long list of changes
//	"tl" lease (8 bytes) key   → the length of its value; the index of the keys by lease
const (
	recordSpace = mvcc.VersionedStart + "k"
	recordEnd   = mvcc.VersionedStart + "l"
	valueSpace  = mvcc.VersionedStart + "v"
	listSpace   = mvcc.VersionedStart + "w"
	leaseSpace  = mvcc.CurrentStart + "l"
	leaseEnd    = mvcc.CurrentStart + "m"

	leasePrefixBytes = len(leaseSpace) + 8
)

// MaxKeyBytes is the length of the longest key that can be put. Other operations take any length.
const MaxKeyBytes = wire.MaxPathBytes

const (
	// maxValueBytes is what the pieces of one key can hold.
	maxValueBytes = 1 << 30
	// inlineBytes is the longest value that a record holds itself. Records stay small, so that counting,
	// sorting and deleting keys reads little, and many of them fit the range cache.
	inlineBytes = 512
	// valueThreshold is the length from which a record or a value goes to Badger's value log, where no
	// compaction rewrites it. The record of a value with a key of its own always stays in the tables.
	valueThreshold = 256
	// entryOverhead is charged for a key or a lease beside its own bytes.
	entryOverhead = 32
)

// allRecords is the records of all keys. No range of keys in mvcc is without an End.
var allRecords = keyrange.Range{Start: recordSpace, End: recordEnd}

// recordsOf returns the records of a request's range.
func recordsOf(key, end []byte) keyrange.Range {
	// No key is longer than MaxKeyBytes, so further bytes of a bound decide nothing.
	return keyrange.Under(allRecords, key[:min(len(key), MaxKeyBytes+1)], end[:min(len(end), MaxKeyBytes+1)])
}

func recordKey(key []byte) string { return recordSpace + string(key) }

func isRecord(stored string) bool { return strings.HasPrefix(stored, recordSpace) }

func appendValueKey(b []byte, key string, piece int) []byte {
	return append(append(append(b, valueSpace...), byte(piece)), key...)
}

func valueKey(key string, piece int) string {
	return asString(appendValueKey(make([]byte, 0, len(valueSpace)+1+len(key)), key, piece))
}

func listKey(piece int) string {
	return string(binary.BigEndian.AppendUint32([]byte(listSpace), uint32(piece)))
}

func leaseKey(lease int64, key string) string {
	b := append(make([]byte, 0, leasePrefixBytes+len(key)), leaseSpace...)
	return asString(append(binary.BigEndian.AppendUint64(b, uint64(lease)), key...))
}

// leaseRange returns the part of the index that has the keys of a lease.
func leaseRange(lease int64) keyrange.Range {
	if lease == -1 { // all bits are set
		return keyrange.Range{Start: leaseKey(lease, ""), End: leaseEnd}
	}
	return keyrange.Range{Start: leaseKey(lease, ""), End: leaseKey(lease+1, "")}
}

// entry is a key at one revision. Its record is a sequence of varints, followed by a short value:
//
//	mod - create, version, lease, size
type entry struct {
	key                         string
	create, mod, version, lease int64
	size                        int    // of the value
	value                       string // shorter than size until view.load has read it
}

// loaded reports whether e.value is the whole value.
func (e *entry) loaded() bool { return len(e.value) == e.size }

// bytes returns what the key is charged in Stats.
func (e *entry) bytes() int64 { return int64(len(e.key) + e.size + entryOverhead) }

// pieces returns the number of keys that hold a value of the given size beside its record.
func (l *limits) pieces(size int) int {
	if size <= inlineBytes {
		return 0
	}
	return (size + l.piece - 1) / l.piece
}

// record returns the record of a loaded entry.
func (e *entry) record() string {
	var room [4 * binary.MaxVarintLen64]byte
	b := binary.AppendUvarint(room[:0], uint64(e.mod-e.create))
	b = binary.AppendUvarint(b, uint64(e.version))
	b = binary.AppendVarint(b, e.lease)
	b = binary.AppendUvarint(b, uint64(e.size))
	if e.size > inlineBytes {
		return string(b)
	}
	return string(b) + e.value
}

// createsKey reports whether a record is the first version of its key: mod - create is 0.
func createsKey(record string) bool { return record[0] == 0 }

// decode sets e to a version of a key's record.
func (e *entry) decode(key string, v mvcc.Version) error {
	in := wire.NewReader(v.Value)
	e.key, e.mod = key, int64(v.Index)
	e.create, e.version, e.lease = e.mod-int64(in.Uvarint()), int64(in.Uvarint()), in.Varint()
	size := in.Uvarint()
	e.size, e.value = int(size), in.Rest()
	if in.Err() != nil || size > maxValueBytes || size <= inlineBytes && !e.loaded() || size > inlineBytes && e.value != "" {
		return fmt.Errorf("store: the record of the v3 key %.200q: %w", key, wire.ErrMalformed)
	}
	return nil
}

// appendVersions appends the record and the pieces of a loaded entry. stored is its recordKey. The versions
// share no memory with e.value, which is replaced by their copy.
func (l *limits) appendVersions(out []mvcc.Mutation, stored string, e *entry) []mvcc.Mutation {
	record := e.record()
	out = append(out, version(stored, uint64(e.mod), record))
	if e.size <= inlineBytes {
		e.value = record[len(record)-e.size:]
		return out
	}
	e.value = string(asBytes(e.value))
	for i := range l.pieces(e.size) {
		out = append(out, version(valueKey(e.key, i), uint64(e.mod), e.value[i*l.piece:min((i+1)*l.piece, e.size)]))
	}
	return out
}

// indexVersion returns e's entry in the index of the keys by lease.
func (e *entry) indexVersion() mvcc.Mutation {
	return version(leaseKey(e.lease, e.key), uint64(e.mod), asString(binary.AppendUvarint(nil, uint64(e.size))))
}

func version(key string, revision uint64, value string) mvcc.Mutation {
	return mvcc.Mutation{Key: key, Version: mvcc.Version{Index: revision, Value: value}}
}

func tombstone(key string, revision uint64) mvcc.Mutation {
	return mvcc.Mutation{Key: key, Version: mvcc.Version{Index: revision, Tombstone: true}}
}

// fill sets kv to e, and returns it.
func (e *entry) fill(kv *mvccpb.KeyValue) *mvccpb.KeyValue {
	kv.Key, kv.Value = asBytes(e.key), asBytes(e.value)
	kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease = e.create, e.mod, e.version, e.lease
	return kv
}

// asBytes returns the memory of s, which must not be modified. It is nil for "".
func asBytes(s string) []byte {
	if s == "" {
		return nil
	}
	return unsafe.Slice(unsafe.StringData(s), len(s)) //nolint:gosec // saves a copy of every key and value that is read
}

// asString returns the memory of b, which must not be modified while the result is in use.
func asString(b []byte) string {
	return unsafe.String(unsafe.SliceData(b), len(b)) //nolint:gosec // saves a copy of every key and value that is written
}
