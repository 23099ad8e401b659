package etcdsnap

import (
	"context"
	"crypto/sha256"
	"hash/crc32"
	"io"
	"regexp"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// Status has the numbers that etcdutl 3.7 prints for a snapshot. Scripts compare them, so they are etcdutl's
// even where a restore counts otherwise.
type Status struct {
	Hash     uint32 // CRC-32C of the names, keys and values of all buckets, in their order
	Revision int64  // of the last change that is stored; 0 if there is none
	Keys     int    // that are not deleted; the empty record that --bump-revision leaves counts too
	Size     int64  // of the pages, in bytes
	Version  string // of the storage format; "" before etcd 3.6
}

// storageVersionForm is that of the versions which etcd writes.
var storageVersionForm = regexp.MustCompile(`^\d+\.\d+\.\d+$`)

// ReadStatus checks the checksum and the pages of a snapshot, and describes it. r and tempDir are as for Open.
func ReadStatus(ctx context.Context, r io.Reader, tempDir string) (Status, error) {
	s, m, err := openFile(ctx, r, tempDir, false)
	if err != nil {
		return Status{}, err
	}
	defer s.Close()
	status := Status{Size: int64(m.pages * m.pageSize)}
	var buckets []string
	err = s.db.view(func(tx *bbolt.Tx) error {
		if version := storageVersion(tx); storageVersionForm.MatchString(version) {
			status.Version = version
		}
		return tx.ForEach(func(name []byte, _ *bbolt.Bucket) error {
			buckets = append(buckets, string(name))
			return nil
		})
	})
	if err != nil {
		return Status{}, err
	}
	hash, live := crc32.New(crc32.MakeTable(crc32.Castagnoli)), keySet{}
	for _, name := range buckets {
		_, _ = io.WriteString(hash, name)
		err := s.db.scan(ctx, name, func(key, value []byte) (err error) {
			_, _ = hash.Write(key)
			_, _ = hash.Write(value)
			if name == keyBucket {
				status.Revision, err = live.apply(key, value)
			}
			return err
		})
		if err != nil {
			return Status{}, err
		}
	}
	status.Hash, status.Keys = hash.Sum32(), len(live)
	return status, nil
}

// keySet holds the digests of keys. They are small enough for memory, so a status needs no writable disk.
type keySet map[[16]byte]struct{}

// apply adds or removes the key of a record of the key bucket, and returns the record's revision.
func (s keySet) apply(at, value []byte) (int64, error) {
	revision, deleted, err := decodeRevision(at)
	if err != nil {
		return 0, err
	}
	var kv mvccpb.KeyValue
	if proto.Unmarshal(value, &kv) != nil {
		return 0, damaged("a change at revision %d cannot be read", revision)
	}
	sum := sha256.Sum256(kv.Key)
	if digest := [16]byte(sum[:]); deleted {
		delete(s, digest)
	} else {
		s[digest] = struct{}{}
	}
	return revision, nil
}
