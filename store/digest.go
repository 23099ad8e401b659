package store

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// digest computes the running hash of all changes, which is equal on all replicas at equal log
// positions. It detects divergence; it is not cryptographic.
type digest struct {
	hash    xxhash.Digest
	scratch []byte
}

// version folds one mutation into h.
func (d *digest) version(h uint64, m *mvcc.Mutation) uint64 {
	tombstone := uint64(0)
	if m.Tombstone {
		tombstone = 1
	}
	b := d.begin(h)
	b = binary.LittleEndian.AppendUint64(b, m.Index<<1|tombstone)
	b = binary.LittleEndian.AppendUint64(b, uint64(len(m.Key)))
	d.scratch = b
	_, _ = d.hash.Write(b)
	_, _ = d.hash.WriteString(m.Key)
	_, _ = d.hash.WriteString(m.Value)
	return d.hash.Sum64()
}

// position folds the log position, the frontier and the clock into the head's hash.
func (d *digest) position(h *head) uint64 {
	b := d.begin(h.hash)
	b = binary.LittleEndian.AppendUint64(b, h.RaftIndex)
	b = binary.LittleEndian.AppendUint64(b, h.Frontier)
	b = binary.LittleEndian.AppendUint64(b, uint64(h.clock))
	d.scratch = b
	_, _ = d.hash.Write(b)
	return d.hash.Sum64()
}

func (d *digest) begin(h uint64) []byte {
	d.hash.Reset()
	return binary.LittleEndian.AppendUint64(d.scratch[:0], h)
}
