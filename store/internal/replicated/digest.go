package replicated

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// Digest computes the running hash of all changes, which is equal on all replicas at equal log
// positions. It detects divergence; it is not cryptographic.
type Digest struct {
	hash    xxhash.Digest
	scratch []byte
}

// Commit folds the mutations of one command into h.Hash, and then the log position, the frontier
// and the group clock after it.
func (d *Digest) Commit(h *Head, mutations []mvcc.Mutation, clock int64) {
	for i := range mutations {
		h.Hash = d.Version(h.Hash, &mutations[i])
	}
	h.Hash = d.position(h, clock)
}

// Version folds one mutation into h.
func (d *Digest) Version(h uint64, m *mvcc.Mutation) uint64 {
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

func (d *Digest) position(h *Head, clock int64) uint64 {
	b := d.begin(h.Hash)
	b = binary.LittleEndian.AppendUint64(b, h.RaftIndex)
	b = binary.LittleEndian.AppendUint64(b, h.Frontier)
	b = binary.LittleEndian.AppendUint64(b, uint64(clock))
	d.scratch = b
	_, _ = d.hash.Write(b)
	return d.hash.Sum64()
}

func (d *Digest) begin(h uint64) []byte {
	d.hash.Reset()
	return binary.LittleEndian.AppendUint64(d.scratch[:0], h)
}
