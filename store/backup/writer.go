package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"slices"
	"strconv"

	"github.com/klauspost/compress/zstd"

	"github.com/witan-kv/witan/store/internal/wire"
)

// Writer writes a backup. It is not safe for concurrent use.
type Writer struct {
	dst      io.Writer
	encoder  *zstd.Encoder
	sum      hash.Hash // of all that was written
	chunk    []byte
	packed   []byte
	number   uint64
	counts   counts
	offset   uint64
	hasV3    bool
	snapshot bool
	section  byte // the letter of the current chunk
}

// NewWriter writes the header of a backup to w.
func NewWriter(w io.Writer, info Info) (*Writer, error) {
	encoder, err := newEncoder()
	if err != nil {
		return nil, err
	}
	out := &Writer{dst: w, encoder: encoder, sum: sha256.New(), hasV3: info.HasFlat, snapshot: info.Snapshot}
	head, err := makeJSONBlock(blockHeader, header{
		Format: info.format(), ClusterID: strconv.FormatUint(info.ClusterID, 16), Index: info.Index,
		Groups: info.Groups, Time: info.Time.UTC(), Version: info.Version, AuthBytes: len(info.Auth),
		Revision: info.Revision, FoundedWithV3: info.FoundedWithV3, Unified: info.Unified, NoQuorum: info.NoQuorum,
		V3AuthBytes: len(info.FlatAuth), V3Empty: info.format() == formatV3 && !info.HasFlat, Snapshot: info.Snapshot,
	})
	if err != nil {
		return nil, err
	}
	if head, err = appendAuth(head, blockAuth, info.Auth); err != nil {
		return nil, err
	}
	if head, err = appendAuth(head, blockV3Auth, info.FlatAuth); err != nil {
		return nil, err
	}
	return out, out.write(head)
}

// appendAuth appends the users and roles of one API to b, in blocks with the given letter.
func appendAuth(b []byte, letter byte, text string) ([]byte, error) {
	if len(text) > maxAuthBytes {
		return nil, fmt.Errorf("store: backup: the users and roles have %d bytes, and a backup holds %d", len(text), maxAuthBytes)
	}
	for piece := range slices.Chunk([]byte(text), blockContentSize) {
		block, err := makeBlock(letter, piece)
		if err != nil {
			return nil, err
		}
		b = append(b, block...)
	}
	return b, nil
}

func (w *Writer) write(b []byte) error {
	_, _ = w.sum.Write(b)
	w.offset += uint64(len(b))
	if _, err := w.dst.Write(b); err != nil {
		return fmt.Errorf("store: write backup: %w", err)
	}
	return nil
}

// Add appends a node. The caller must add the nodes in the order of the file format.
func (w *Writer) Add(n *Node) error {
	if err := w.enter(blockChunk); err != nil {
		return err
	}
	w.chunk = n.appendTo(w.chunk)
	w.counts.Nodes++
	return w.flushIfFull()
}

// enter ends the current chunk if it is of another section.
func (w *Writer) enter(section byte) (err error) {
	if section == w.section {
		return nil
	}
	if !follows(section, w.section, w.hasV3) {
		return errMisplaced
	}
	if len(w.chunk) > 0 {
		err = w.flush()
	}
	w.section = section
	return err
}

func (w *Writer) flushIfFull() error {
	if len(w.chunk) < chunkBytes {
		return nil
	}
	return w.flush()
}

// flush compresses and writes the current chunk.
func (w *Writer) flush() error {
	w.packed = w.encoder.EncodeAll(w.chunk, w.packed[:0])
	w.number++
	head := chunkHeader{
		number: w.number, packed: uint32(len(w.packed)), unpacked: uint32(len(w.chunk)), sum: wire.Checksum(w.packed),
	}
	w.chunk = w.chunk[:0]
	block, err := makeBlock(w.section, head.encode())
	if err != nil {
		return err
	}
	if err := w.write(block); err != nil {
		return err
	}
	return w.write(w.packed)
}

// Finish writes the last chunk and the trailer. Without it, a Reader reports ErrTruncated.
func (w *Writer) Finish() error {
	if len(w.chunk) > 0 {
		if err := w.flush(); err != nil {
			return err
		}
	}
	end, err := makeJSONBlock(blockTrailer, trailer{counts: w.counts, SHA256: hex.EncodeToString(w.sum.Sum(nil))})
	if err != nil {
		return err
	}
	if err := w.write(end); err != nil || !w.snapshot {
		return err
	}
	return w.endSnapshot()
}

// newEncoder returns a compressor that is cheap enough for a busy member: it uses the fastest
// level, no goroutines, and about one window of memory.
func newEncoder() (*zstd.Encoder, error) {
	e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
		zstd.WithWindowSize(chunkBytes), zstd.WithLowerEncoderMem(true))
	if err != nil {
		return nil, fmt.Errorf("store: backup: %w", err)
	}
	return e, nil
}
