package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strconv"

	"github.com/cespare/xxhash/v2"
	"github.com/klauspost/compress/zstd"

	"github.com/witan-kv/witan/store/internal/wire"
)

// Errors that a Reader returns in addition to those of its source.
var (
	// ErrTruncated means that the file was not written or copied to its end.
	ErrTruncated = errors.New("the backup is cut off")
	// ErrDamaged means that the file was modified or is not a backup.
	ErrDamaged = errors.New("the backup is damaged")
)

// Reader reads a backup and verifies its checksums and its tree structure. The nodes can be
// trusted only after Next has returned io.EOF. A Reader is not safe for concurrent use.
type Reader struct {
	src     io.Reader
	info    Info
	decoder *zstd.Decoder
	offset  uint64
	sum     hash.Hash
	end     trailer

	v3Unread bool // ReadFlat has yet to reach the tree

	number  uint64 // of the chunk that is being read
	section byte   // its letter
	packed  []byte
	plain   []byte
	chunk   wire.Reader
	counts  counts
	last    string              // key of the previous node
	dirs    map[uint64]struct{} // hashes of the directories so far
}

// NewReader reads the header of a backup. The caller must close the Reader.
func NewReader(src io.Reader) (*Reader, error) {
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxChunkBytes))
	if err != nil {
		return nil, fmt.Errorf("store: backup: %w", err)
	}
	r := &Reader{src: src, decoder: decoder, sum: sha256.New(), dirs: map[uint64]struct{}{xxhash.Sum64String(""): {}}}
	if err := r.readHeader(); err != nil {
		decoder.Close()
		return nil, err
	}
	return r, nil
}

// Close frees memory. It does not close the source.
func (r *Reader) Close() { r.decoder.Close() }

// Info returns the description in the header.
func (r *Reader) Info() Info { return r.info }

// Nodes returns how many nodes were read.
func (r *Reader) Nodes() uint64 { return r.counts.Nodes }

// SHA256 returns the checksum that identifies the backup, in hexadecimal. It is empty until Next
// has returned io.EOF.
func (r *Reader) SHA256() string { return r.end.SHA256 }

func (r *Reader) damaged(format string, args ...any) error {
	return fmt.Errorf("store: %w before byte %d: %s", ErrDamaged, r.offset, fmt.Sprintf(format, args...))
}

// read fills p.
func (r *Reader) read(p []byte) error {
	n, err := io.ReadFull(r.src, p)
	r.offset += uint64(n)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("store: %w after %d bytes; it was not written or copied to its end", ErrTruncated, r.offset)
	}
	if err != nil {
		return fmt.Errorf("store: read backup: %w", err)
	}
	return nil
}

// readBlock returns the letter and content of the next block, and the SHA-256 of all bytes before
// that block.
func (r *Reader) readBlock() (letter byte, content []byte, sum string, err error) {
	block := make([]byte, blockSize)
	if err := r.read(block); err != nil {
		return 0, nil, "", err
	}
	want, err := makeBlock(block[8], block[9:blockSize-4])
	if err != nil {
		return 0, nil, "", err
	}
	if !bytes.Equal(block, want) {
		if r.offset == blockSize {
			return 0, nil, "", r.damaged("it does not begin as a backup of witan does")
		}
		return 0, nil, "", r.damaged("a block has the wrong checksum")
	}
	sum = hex.EncodeToString(r.sum.Sum(nil))
	_, _ = r.sum.Write(block)
	return block[8], bytes.TrimRight(block[9:blockSize-4], "\x00"), sum, nil
}

func (r *Reader) readHeader() error {
	letter, content, _, err := r.readBlock()
	if err != nil {
		return err
	}
	var h header
	if err := json.Unmarshal(content, &h); err != nil || letter != blockHeader {
		return r.damaged("its header cannot be read")
	}
	if h.Format != formatPlain && h.Format != formatAuth && h.Format != formatV3 {
		return fmt.Errorf("store: the backup has the format %q, this version knows %q: use the version that wrote it, or a newer one",
			h.Format, formatV3)
	}
	cluster, err := strconv.ParseUint(h.ClusterID, 16, 64)
	r.v3Unread = h.Format == formatV3 && !h.V3Empty
	if err != nil || h.Groups < 1 || max(h.AuthBytes, h.V3AuthBytes) > maxAuthBytes || h.Revision < 0 || r.v3Unread && h.Revision == 0 {
		return r.damaged("its header is invalid")
	}
	r.info = Info{
		ClusterID: cluster, Index: h.Index, Groups: h.Groups, Time: h.Time, Version: h.Version,
		Revision: h.Revision, HasFlat: r.v3Unread, FoundedWithV3: h.FoundedWithV3, Unified: h.Unified, Snapshot: h.Snapshot, NoQuorum: h.NoQuorum,
	}
	if r.info.Auth, err = r.readAuth(blockAuth, h.AuthBytes); err != nil {
		return err
	}
	r.info.FlatAuth, err = r.readAuth(blockV3Auth, h.V3AuthBytes)
	return err
}

// readAuth reads the users and roles of one API, which are in blocks with the letter want.
func (r *Reader) readAuth(want byte, size int) (string, error) {
	var text []byte
	for len(text) < size {
		letter, content, _, err := r.readBlock()
		if err != nil {
			return "", err
		}
		if letter != want || len(content) != min(size-len(text), blockContentSize) {
			return "", r.damaged("its users and roles are incomplete")
		}
		text = append(text, content...)
	}
	return string(text), nil
}

// Next returns the next node. A directory comes before its children. io.EOF means that the backup
// is complete and intact. The strings of a node share memory with its whole chunk. If Info.HasFlat is
// set, ReadFlat must be called first.
func (r *Reader) Next() (Node, error) {
	if r.v3Unread {
		return Node{}, ErrFlatUnread
	}
	if err := r.fill(); err != nil {
		return Node{}, err
	}
	n, err := readNode(&r.chunk)
	if err != nil {
		return Node{}, r.damaged("node %d cannot be read", r.counts.Nodes+1)
	}
	if err := r.check(&n); err != nil {
		return Node{}, err
	}
	r.counts.Nodes++
	return n, nil
}

// fill loads the next chunk if this one is used up. It returns io.EOF after a valid trailer.
func (r *Reader) fill() error {
	if r.chunk.Rest() != "" {
		return nil
	}
	if r.end.SHA256 != "" {
		return io.EOF
	}
	letter, content, sum, err := r.readBlock()
	if err != nil {
		return err
	}
	switch {
	case follows(letter, r.section, r.info.HasFlat):
		r.section = letter
		head := make([]byte, 20)
		copy(head, content) // zeros at the end of a block are not returned
		return r.unpackChunk(decodeChunkHeader(head))
	case letter == blockTrailer:
		return r.finish(content, sum)
	}
	return r.damaged("there is a block %q", letter)
}

func (r *Reader) unpackChunk(head chunkHeader) error {
	r.number++
	if head.number != r.number || head.packed > maxChunkBytes || head.unpacked > maxChunkBytes || head.unpacked == 0 {
		return r.damaged("chunk %d is out of order", head.number)
	}
	if r.packed = r.packed[:0]; cap(r.packed) < int(head.packed) {
		r.packed = make([]byte, head.packed)
	}
	r.packed = r.packed[:head.packed]
	if err := r.read(r.packed); err != nil {
		return err
	}
	_, _ = r.sum.Write(r.packed)
	if wire.Checksum(r.packed) != head.sum {
		return r.damaged("chunk %d has the wrong checksum", head.number)
	}
	plain, err := r.decoder.DecodeAll(r.packed, r.plain[:0])
	if err != nil || len(plain) != int(head.unpacked) {
		return r.damaged("chunk %d cannot be unpacked", head.number)
	}
	r.plain = plain
	r.chunk = wire.NewReader(string(plain))
	return nil
}

// finish verifies the trailer, and that nothing follows the end. It returns io.EOF on success.
func (r *Reader) finish(content []byte, sum string) error {
	var end trailer
	if err := json.Unmarshal(content, &end); err != nil {
		return r.damaged("its end cannot be read")
	}
	if end.counts != r.counts || end.SHA256 != sum {
		return r.damaged("it has %v and the checksum %s, its end says %v and %s", r.counts, sum, end.counts, end.SHA256)
	}
	if r.info.Snapshot {
		if err := r.checkSnapshotEnd(); err != nil {
			return err
		}
	}
	if n, err := r.src.Read(make([]byte, 1)); n > 0 {
		return r.damaged("something follows its end")
	} else if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("store: read backup: %w", err)
	}
	r.end = end
	return io.EOF
}

// check verifies the order, the parent and the index of a node. So even a forged file with
// correct checksums can only produce a valid tree.
func (r *Reader) check(n *Node) error {
	switch _, inDir := r.dirs[xxhash.Sum64String(parent(n.Key))]; {
	case compareKeys(n.Key, r.last) <= 0:
		return r.damaged("%s is out of order", n.Key)
	case !inDir:
		return r.damaged("%s is in no directory", n.Key)
	case n.ModifiedIndex > r.info.Index:
		return r.damaged("%s was changed at %d, after the backup's index %d", n.Key, n.ModifiedIndex, r.info.Index)
	}
	r.last = n.Key
	if n.Dir {
		r.dirs[xxhash.Sum64String(n.Key)] = struct{}{}
	}
	return nil
}
