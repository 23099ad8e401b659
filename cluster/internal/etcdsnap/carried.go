package etcdsnap

import (
	"bufio"
	"encoding/binary"
	"io"

	"go.etcd.io/bbolt"
)

// This file has the bucket in which a snapshot of witan carries what etcd has no place for. etcd ignores the
// bucket, and keeps it: later snapshots of a restored etcd have it too. Its records are the pieces of one
// stream, numbered from 0.

const (
	carriedBucket = "witan"
	pieceBytes    = 256 << 10
)

func pieceKey(number uint64) []byte { return binary.BigEndian.AppendUint64(nil, number) }

// Carry returns the writer of the carried stream. It may be called once, and must be flushed before Finish.
func (w *Writer) Carry() *bufio.Writer { return bufio.NewWriterSize(&pieceWriter{w: w}, pieceBytes) }

type pieceWriter struct {
	w    *Writer
	next uint64
}

func (p *pieceWriter) Write(piece []byte) (int, error) {
	p.next++
	return len(piece), p.w.put(carriedBucket, pieceKey(p.next-1), append([]byte(nil), piece...))
}

// Carried returns the stream that Writer.Carry has got, or nil if the snapshot has none. restored says that the
// database has been restored by etcd's tools since, so the other buckets may be newer than the stream.
func (s *Snapshot) Carried() (stream io.Reader, restored bool, err error) {
	err = s.db.view(func(tx *bbolt.Tx) error {
		if tx.Bucket([]byte(carriedBucket)) != nil {
			stream = &pieceReader{db: s.db}
		}
		restored = tx.Bucket([]byte(metaBucket)).Get([]byte("consistent_index")) != nil // the raft index; Writer has none
		return nil
	})
	return stream, restored, err
}

type pieceReader struct {
	db          database
	next        uint64
	piece, rest []byte
}

func (p *pieceReader) Read(b []byte) (int, error) {
	if len(p.rest) == 0 {
		err := p.db.view(func(tx *bbolt.Tx) error {
			p.piece = append(p.piece[:0], tx.Bucket([]byte(carriedBucket)).Get(pieceKey(p.next))...)
			return nil
		})
		if err != nil {
			return 0, err
		}
		if len(p.piece) == 0 {
			return 0, io.EOF
		}
		p.next, p.rest = p.next+1, p.piece
	}
	n := copy(b, p.rest)
	p.rest = p.rest[n:]
	return n, nil
}
