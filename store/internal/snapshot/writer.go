package snapshot

import (
	"bufio"
	"encoding/binary"
	"hash"
	"io"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Writer writes a snapshot. It is not safe for concurrent use.
type Writer struct {
	out   *bufio.Writer
	sum   hash.Hash32 // of all bytes written
	count uint64      // of records
	buf   []byte
}

// NewWriter starts a snapshot with the given checkpoint.
func NewWriter(dst io.Writer, checkpoint []byte) (*Writer, error) {
	w := &Writer{out: bufio.NewWriterSize(dst, bufferSize), sum: wire.NewHash()}
	return w, w.write(wire.AppendText(append([]byte(magic), format), string(checkpoint)))
}

// Add appends one version of a key.
func (w *Writer) Add(m mvcc.Mutation) error {
	kind := byte(kindValue)
	if m.Tombstone {
		kind = kindTombstone
	}
	b := append(w.buf[:0], kind)
	b = wire.AppendText(b, m.Key)
	b = binary.AppendUvarint(b, m.Index)
	if !m.Tombstone {
		b = wire.AppendText(b, m.Value)
	}
	w.buf = b
	w.count++
	return w.write(b)
}

// Finish writes the count and the checksum, and flushes the buffer.
func (w *Writer) Finish() error {
	if err := w.write(binary.AppendUvarint([]byte{kindEnd}, w.count)); err != nil {
		return err
	}
	if _, err := w.out.Write(binary.LittleEndian.AppendUint32(nil, w.sum.Sum32())); err != nil {
		return err
	}
	return w.out.Flush()
}

func (w *Writer) write(b []byte) error {
	_, _ = w.sum.Write(b)
	_, err := w.out.Write(b)
	return err
}
