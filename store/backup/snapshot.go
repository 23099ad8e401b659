package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
)

// This file has the end of a backup with Info.Snapshot. etcd's clients save a snapshot only if its length
// is a multiple of snapshotAlignment plus the length of a SHA-256.

const snapshotAlignment = 512

// padding returns what follows offset bytes of a snapshot, up to its SHA-256: the header of a skippable
// zstd frame that reaches to the end of the file, and zeros.
func padding(offset uint64) []byte {
	const frameHeader = 8
	end := (offset + frameHeader + snapshotAlignment - 1) / snapshotAlignment * snapshotAlignment
	b := make([]byte, end-offset)
	copy(b, Magic)
	binary.LittleEndian.PutUint32(b[len(Magic):], uint32(len(b)-frameHeader+sha256.Size))
	return b
}

// endSnapshot writes the padding and the SHA-256 of the whole file.
func (w *Writer) endSnapshot() error {
	if err := w.write(padding(w.offset)); err != nil {
		return err
	}
	return w.write(w.sum.Sum(nil))
}

// checkSnapshotEnd reads and verifies what endSnapshot has written.
func (r *Reader) checkSnapshotEnd() error {
	want := padding(r.offset)
	_, _ = r.sum.Write(want)
	want = r.sum.Sum(want)
	got := make([]byte, len(want))
	if err := r.read(got); err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return r.damaged("the SHA-256 at its end, or the padding before that, is wrong")
	}
	return nil
}
