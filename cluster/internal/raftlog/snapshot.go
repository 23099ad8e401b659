package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/store"
)

// Dragonboat has no public reader for its snapshot files. They consist of three parts, with lengths
// as 8 bytes little-endian:
//
//	header   a length, a protobuf message of that length, and zeros
//	blocks   data, each block followed by its CRC-32
//	tail     the length of all blocks, and snapshotMagic
//
// The data is Dragonboat's table of client sessions, followed by the state machine's bytes.
const (
	snapshotHeader = 1024
	snapshotBlock  = 2 << 20 // without the checksum; the last block may be shorter
	snapshotTail   = 16
	snapshotMagic  = "\x3f\x5b\xcb\xf1\xfa\xba\x81\x9f"
	emptySessions  = 16 // size of the session table, which witan never adds to
)

var errSnapshotDamaged = errors.New("the snapshot is damaged")

// HasSnapshot reports whether the log starts with a snapshot.
func (l *Log) HasSnapshot() bool { return l.snapshot.Index > 0 }

// SnapshotApplied returns the raft index that a group's store had when the snapshot was taken,
// or 0 if there is no snapshot.
func (l *Log) SnapshotApplied() uint64 { return l.snapshot.OnDiskIndex }

// SnapshotHasStore reports whether a group's snapshot contains a copy of the store. Only a
// snapshot from another member does, and only until the local store has installed it.
func (l *Log) SnapshotHasStore() bool {
	const searchBytes = 64 << 10 // well beyond the header and the sessions
	if l.snapshot.Dummy || l.snapshot.Filepath == "" {
		return false
	}
	f, err := os.Open(l.snapshot.Filepath)
	if err != nil {
		return false
	}
	defer f.Close()
	start, err := io.ReadAll(io.LimitReader(f, searchBytes))
	return err == nil && store.BeginsSnapshot(start)
}

// ReadSnapshot calls load with the bytes that the state machine wrote into the snapshot. Reading
// fails at a block with a wrong checksum.
func (l *Log) ReadSnapshot(load func(io.Reader) error) error {
	path := l.snapshot.Filepath
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	r, err := newBlockReader(f, info.Size())
	if err == nil {
		_, err = io.CopyN(io.Discard, r, emptySessions)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return load(r)
}

// verifySnapshot checks the meta group's snapshot, which is small enough to be read at once.
// Dragonboat would panic on a damaged one, in a goroutine of its own.
func (l *Log) verifySnapshot() error {
	path := l.snapshot.Filepath
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	r, err := newBlockReader(bytes.NewReader(b), int64(len(b)))
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	if err != nil || !validHeader(b[:snapshotHeader]) {
		return fmt.Errorf("%s: %w", path, errSnapshotDamaged)
	}
	return nil
}

// relocatedLog corrects the paths of snapshot files. The log stores them as absolute paths, which
// are wrong after the directory was moved or the host name has changed. Dragonboat sends a snapshot
// from the stored path, and panics if there is no file.
type relocatedLog struct {
	raftio.ILogDB
	dataDir string
}

// GetSnapshot implements raftio.ILogDB.
func (l relocatedLog) GetSnapshot(shard, member uint64) (pb.Snapshot, error) {
	s, err := l.ILogDB.GetSnapshot(shard, member)
	if err != nil || s.Index == 0 {
		return s, err
	}
	name := fmt.Sprintf("snapshot-%016X", s.Index)
	// If the file is gone, the pattern remains. The stored path could lead to the original of a copy.
	dir, pattern := datadir.RaftDir(l.dataDir), filepath.Join(datadir.SnapshotDirs(shard, member), name, name+".gbsnap")
	s.Filepath = filepath.Join(dir, pattern)
	found, err := dirglob.Glob(dir, pattern)
	if len(found) > 0 {
		s.Filepath = found[0]
	}
	return s, err
}

// Compacted reports whether a group has a snapshot, so that its log cannot be replayed from the
// first entry. It only looks at file names, and works before Open.
func Compacted(dataDir string, shard, member uint64) bool {
	found, err := dirglob.Glob(datadir.RaftDir(dataDir), datadir.SnapshotDirs(shard, member)+"/snapshot-*")
	return err != nil || len(found) > 0
}

// validHeader reports whether the header's message has a 4-byte field that is the CRC-32 of the
// other fields. With its tag and length, that field takes 6 bytes.
func validHeader(header []byte) bool {
	n := binary.LittleEndian.Uint64(header)
	if n > snapshotHeader-8 {
		return false
	}
	b := header[8:][:n]
	for i := 0; i+6 <= len(b); i++ {
		sum := crc32.Update(crc32.ChecksumIEEE(b[:i]), crc32.IEEETable, b[i+6:])
		if b[i+1] == 4 && sum == binary.BigEndian.Uint32(b[i+2:]) {
			return true
		}
	}
	return false
}

// blockReader reads the data of a snapshot file, and verifies each block before it returns any of it.
type blockReader struct {
	blocks io.Reader
	buf    []byte // one block and its checksum
	unread []byte // part of buf
}

// newBlockReader checks the tail of a snapshot file of the given size.
func newBlockReader(file io.ReaderAt, size int64) (*blockReader, error) {
	length := size - snapshotHeader - snapshotTail
	if length <= 0 {
		return nil, errSnapshotDamaged
	}
	tail := make([]byte, snapshotTail)
	if _, err := file.ReadAt(tail, size-snapshotTail); err != nil {
		return nil, err
	}
	if binary.LittleEndian.Uint64(tail) != uint64(length) || string(tail[8:]) != snapshotMagic {
		return nil, errSnapshotDamaged
	}
	return &blockReader{
		blocks: io.NewSectionReader(file, snapshotHeader, length),
		buf:    make([]byte, min(length, snapshotBlock+crc32.Size)),
	}, nil
}

// Read implements io.Reader.
func (r *blockReader) Read(p []byte) (int, error) {
	if len(r.unread) == 0 {
		n, err := io.ReadFull(r.blocks, r.buf)
		if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return 0, err
		}
		end := n - crc32.Size
		if end <= 0 || crc32.ChecksumIEEE(r.buf[:end]) != binary.BigEndian.Uint32(r.buf[end:]) {
			return 0, errSnapshotDamaged
		}
		r.unread = r.buf[:end]
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}
