package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/internal/util/durable"
)

// blobName is the name of a blob file in the raft directory, with its shard and its number.
const blobName = "%d-%020d.blob"

// blobRef says where the data of an entry is. It is stored in the place of that data.
type blobRef struct {
	File, Offset uint64
	Length, CRC  uint32
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// blobFiles are the blob files of one group. A file is the data of entries, one after the other.
//
// Invariant: an entry of the log that has its data in one file has an index below the number of each later
// file. So the names say which files are obsolete, whenever a crash has come.
type blobFiles struct {
	dir     string
	shard   uint64
	numbers []uint64 // ascending
	highest uint64   // no entry of the log with a higher index has its data in a file

	active *os.File // the last file, if this process has created it. Others may end with a torn write
	size   uint64   // of active
}

func blobPath(dir string, shard, number uint64) string {
	return filepath.Join(dir, fmt.Sprintf(blobName, shard, number))
}

// rotate begins a new file, unless the active one is shorter than limit.
func (b *blobFiles) rotate(limit uint64) error {
	if b.active != nil && b.size < limit {
		return nil
	}
	if err := b.close(); err != nil {
		return err
	}
	number := b.highest + 1
	if n := len(b.numbers); n > 0 {
		number = max(number, b.numbers[n-1]+1)
	}
	f, err := os.OpenFile(blobPath(b.dir, b.shard, number), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	b.numbers, b.active, b.size = append(b.numbers, number), f, 0
	return durable.Sync(b.dir)
}

// add appends the data of an entry to the active file, and returns its encoded blobRef. It does not sync.
func (b *blobFiles) add(index uint64, data []byte, beforeWrite func()) ([]byte, error) {
	if _, err := (retryingFile{b.active, beforeWrite}).Write(data); err != nil {
		return nil, err
	}
	ref := blobRef{File: b.numbers[len(b.numbers)-1], Offset: b.size, Length: uint32(len(data)), CRC: crc32.Checksum(data, castagnoli)}
	b.size, b.highest = b.size+uint64(len(data)), max(b.highest, index)
	return binary.Append(nil, binary.LittleEndian, ref)
}

// removeBelow deletes the files that only entries below index need.
func (b *blobFiles) removeBelow(index uint64) error {
	for len(b.numbers) > 0 && (b.highest < index || len(b.numbers) > 1 && b.numbers[1] <= index) {
		if len(b.numbers) == 1 {
			if err := b.close(); err != nil {
				return err
			}
		}
		if err := os.Remove(blobPath(b.dir, b.shard, b.numbers[0])); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		b.numbers = b.numbers[1:]
	}
	return nil
}

func (b *blobFiles) close() (err error) {
	if b.active != nil {
		err, b.active = b.active.Close(), nil
	}
	return err
}

// readBlob returns the verified data that an encoded blobRef refers to. It keeps no file open, because few
// entries are ever read.
func readBlob(dir string, shard uint64, encoded []byte) ([]byte, error) {
	var ref blobRef
	if _, err := binary.Decode(encoded, binary.LittleEndian, &ref); err != nil {
		return nil, err
	}
	f, err := os.Open(blobPath(dir, shard, ref.File))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data := make([]byte, ref.Length)
	if _, err := f.ReadAt(data, int64(ref.Offset)); err != nil {
		return nil, fmt.Errorf("read %s at byte %d: %w", f.Name(), ref.Offset, err)
	}
	if crc32.Checksum(data, castagnoli) != ref.CRC {
		return nil, fmt.Errorf("%s has a wrong checksum at byte %d", f.Name(), ref.Offset)
	}
	return data, nil
}
