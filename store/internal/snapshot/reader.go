package snapshot

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Reader reads and verifies a snapshot. The records can be trusted only after Next has returned
// io.EOF. A Reader is not safe for concurrent use.
type Reader struct {
	in    *bufio.Reader
	sum   hash.Hash32
	count uint64
	value bytes.Buffer

	newest uint64 // index of the last event read
}

// NewReader reads the header of a snapshot and returns the checkpoint in it.
func NewReader(src io.Reader) (r *Reader, checkpoint string, err error) {
	r = &Reader{in: bufio.NewReaderSize(src, bufferSize), sum: wire.NewHash()}
	start, err := r.bytes(uint64(len(magic)) + 1)
	if err != nil {
		return nil, "", invalid("header", err)
	}
	if !ContainsMagic([]byte(start)) {
		return nil, "", fmt.Errorf("it begins with %q: %w", start, ErrInvalid)
	}
	if checkpoint, err = r.text(); err != nil {
		return nil, "", invalid("checkpoint", err)
	}
	return r, checkpoint, nil
}

// invalid wraps an error that occurred in the given part of the stream. The result is never
// io.EOF.
func invalid(part string, err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("%s: %w: %w", part, err, ErrInvalid)
}

// Next returns the next record, or io.EOF if the snapshot is complete and intact. A record above
// frontier, which the caller takes from the checkpoint, is invalid.
func (r *Reader) Next(frontier uint64) (mvcc.Mutation, error) {
	kind, err := r.ReadByte()
	if err != nil {
		return mvcc.Mutation{}, invalid("record", err)
	}
	if kind == kindEnd {
		return mvcc.Mutation{}, r.trailer()
	}
	key, err := r.text()
	if err != nil {
		return mvcc.Mutation{}, invalid("record", err)
	}
	index, err := binary.ReadUvarint(r)
	if err != nil {
		return mvcc.Mutation{}, invalid("record", err)
	}
	m := mvcc.Mutation{Key: key, Version: mvcc.Version{Index: index, Tombstone: kind == kindTombstone}}
	if kind == kindValue {
		if m.Value, err = r.text(); err != nil {
			return mvcc.Mutation{}, invalid("record", err)
		}
	}
	if kind > kindTombstone || !validKey(key) || index > frontier || key[0] == mvcc.SpaceHistory && !r.acceptEvent(&m) {
		return mvcc.Mutation{}, invalid("record", wire.ErrMalformed)
	}
	r.count++
	return m, nil
}

// acceptEvent reports whether m is a valid event that is newer than the previous one.
func (r *Reader) acceptEvent(m *mvcc.Mutation) bool {
	index, ok := mvcc.ParseHistoryKey(m.Key)
	ok = ok && index == m.Index && index > r.newest && !m.Tombstone
	r.newest = index
	return ok
}

// validKey reports whether key can occur in a snapshot. The longest prefix of a key has 10 bytes.
func validKey(key string) bool {
	return key == mvcc.JournalKey || len(key) > 1 && len(key) <= wire.MaxPathBytes+10 &&
		(key[0] == mvcc.SpaceVersioned || key[0] == mvcc.SpaceCurrent || key[0] == mvcc.SpaceHistory)
}

// trailer verifies the count and the checksum. It returns io.EOF on success.
func (r *Reader) trailer() error {
	count, err := binary.ReadUvarint(r)
	if err != nil {
		return invalid("trailer", err)
	}
	if count != r.count {
		return fmt.Errorf("it has %d records and says %d: %w", r.count, count, ErrInvalid)
	}
	want := r.sum.Sum32()
	var b [4]byte
	if _, err := io.ReadFull(r.in, b[:]); err != nil {
		return invalid("trailer", err)
	}
	if got := binary.LittleEndian.Uint32(b[:]); got != want {
		return fmt.Errorf("its checksum is %08x, it should be %08x: %w", got, want, ErrInvalid)
	}
	return io.EOF
}

// ReadByte makes the reader an io.ByteReader for varints.
func (r *Reader) ReadByte() (byte, error) {
	b, err := r.in.ReadByte()
	if err == nil {
		_, _ = r.sum.Write([]byte{b})
	}
	return b, err
}

func (r *Reader) text() (string, error) {
	n, err := binary.ReadUvarint(r)
	if err != nil {
		return "", err
	}
	return r.bytes(n)
}

// bytes reads n bytes. The buffer grows as data arrives, so a damaged length cannot cause a huge
// allocation.
func (r *Reader) bytes(n uint64) (string, error) {
	if n > 1<<40 {
		return "", wire.ErrMalformed
	}
	r.value.Reset()
	if _, err := io.CopyN(&r.value, r.in, int64(n)); err != nil {
		return "", err
	}
	_, _ = r.sum.Write(r.value.Bytes())
	return r.value.String(), nil
}
