package offline

import (
	"bufio"
	"context"
	"hash/crc32"
	"io"
	"os"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
)

// SnapshotStatus is what `etcdutl snapshot status` prints, with its names in JSON. For a snapshot of etcd the
// values are those of etcdutl 3.7. For a backup of witan, Hash and Size are of the whole file, and Version is empty.
type SnapshotStatus struct {
	Hash     uint32 `json:"hash"` // a CRC-32C
	Revision int64  `json:"revision"`
	Keys     int    `json:"totalKey"` // of the v3 API
	Size     int64  `json:"totalSize"`
	Version  string `json:"version"` // of etcd's storage format
}

// ReadSnapshotStatus verifies the checksums of a backup, or of a snapshot of etcd 3, and describes it. A snapshot
// of etcd that is not in a regular file is copied to os.TempDir.
func ReadSnapshotStatus(ctx context.Context, r io.Reader) (SnapshotStatus, error) {
	inPlace, buffered := isWholeFile(r), bufio.NewReader(r)
	if head, _ := buffered.Peek(headBytes); etcdsnap.Begins(head) { // an error comes again at the next read
		if !inPlace {
			r = buffered
		}
		status, err := etcdsnap.ReadStatus(ctx, r, os.TempDir())
		return SnapshotStatus(status), err
	}
	var sum fileSum
	in := io.TeeReader(buffered, &sum)
	found, err := VerifyBackup(ctx, in)
	if err != nil {
		return SnapshotStatus{}, err
	}
	_, err = io.Copy(io.Discard, in)
	return SnapshotStatus{Hash: sum.hash, Revision: found.Revision, Keys: int(found.FlatKeys), Size: sum.size}, err
}

// fileSum is the CRC-32C and the length of what is written to it.
type fileSum struct {
	hash uint32
	size int64
}

func (s *fileSum) Write(p []byte) (int, error) {
	s.hash = crc32.Update(s.hash, crc32.MakeTable(crc32.Castagnoli), p)
	s.size += int64(len(p))
	return len(p), nil
}
