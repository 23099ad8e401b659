package etcdsnap

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/store/backup"
)

const (
	writtenPageSize  = 4096    // the same on every machine; bbolt takes the size from the file
	transactionBytes = 4 << 20 // bbolt keeps a transaction's pages in memory
)

// writtenBuckets are those of etcd 3.4, which later releases read too. The file names no version of the
// storage, because 3.6 would reject that of 3.7.
var writtenBuckets = []string{
	keyBucket, metaBucket, leaseBucket, authBucket, userBucket, roleBucket, "alarm", "cluster", "members", "members_removed",
}

// Writer writes a snapshot that etcd 3.4 to 3.7 restore. Its memory does not grow with the keys. It is not
// safe for concurrent use.
type Writer struct {
	db         database
	checkSpace func() error

	byRevision *sorter // etcd stores keys in the order of their changes
	keys       uint64
	absentKey  string // the lowest key that has not been added

	pending      []record // of the next transaction
	pendingBytes int
}

// record is a key of a bucket with its value.
type record struct {
	bucket     string
	key, value []byte
}

// NewWriter returns a Writer to an empty file that is open for reading and writing. Temporary files go to tempDir.
// checkSpace is called often, and its error ends the work. The caller must close the Writer.
func NewWriter(f *os.File, tempDir string, checkSpace func() error) *Writer {
	w := &Writer{db: database{f}, checkSpace: checkSpace, byRevision: newSorter(tempDir), absentKey: "\x00"}
	w.byRevision.checkSpace = checkSpace
	return w
}

// Close removes the temporary files. It does not close the snapshot's file.
func (w *Writer) Close() { w.byRevision.close() }

// AddLease adds a lease, which begins anew in etcd.
func (w *Writer) AddLease(l *backup.Lease) error {
	return w.put(leaseBucket, binary.BigEndian.AppendUint64(nil, uint64(l.ID)), encodeLease(l))
}

// AddKey adds a key. Keys must be ascending.
func (w *Writer) AddKey(ctx context.Context, k *backup.FlatKey) error {
	value, err := proto.Marshal(&mvccpb.KeyValue{
		Key: []byte(k.Key), Value: []byte(k.Value),
		CreateRevision: k.CreateRevision, ModRevision: k.ModRevision, Version: k.Version, Lease: k.Lease,
	})
	if err != nil {
		return err
	}
	if w.keys++; k.Key == w.absentKey {
		w.absentKey += "\x00"
	}
	return w.byRevision.set(ctx, string(encodeRevision(k.ModRevision, w.keys)), value)
}

// Finish writes the keys, the users and the SHA-256, and returns the file's size. revision is that of the keys,
// and users may be nil.
func (w *Writer) Finish(ctx context.Context, revision int64, users *v3auth.Table) (size int64, err error) {
	last, err := w.writeKeys(ctx)
	if err == nil {
		err = w.writeRevision(last, revision)
	}
	if err == nil {
		err = w.writeUsers(users)
	}
	if err == nil {
		err = w.commit()
	}
	if err != nil {
		return 0, err
	}
	return w.appendChecksum(ctx)
}

// writeKeys fills the key bucket, and returns the revision of its last record.
func (w *Writer) writeKeys(ctx context.Context) (last int64, err error) {
	var place uint64 // within the revision
	err = w.byRevision.each(ctx, func(at string, value []byte) error {
		if revision := int64(binary.BigEndian.Uint64([]byte(at))); revision != last {
			last, place = revision, 0
		}
		place++
		return w.put(keyBucket, encodeRevision(last, place-1), append([]byte(nil), value...))
	})
	return last, err
}

// writeRevision makes revision etcd's current one, and all below it compacted. The compaction cannot be later: etcd
// would take that for its current revision, and a tool that replays the changes since the snapshot would skip one.
//
// etcdutl looks only at the last record, for its status and for --bump-revision. If no key has the revision, the
// deletion of a key that does not exist stands in. Only a watch of all keys from that very revision sees it.
func (w *Writer) writeRevision(last, revision int64) error {
	if revision <= 1 {
		return nil
	}
	compacted := encodeRevision(revision, 0)
	err := errors.Join(w.put(metaBucket, []byte(scheduledCompaction), compacted), w.put(metaBucket, []byte(finishedCompaction), compacted))
	if err != nil || last == revision {
		return err
	}
	deletion, err := proto.Marshal(&mvccpb.KeyValue{Key: []byte(w.absentKey)})
	if err != nil {
		return err
	}
	return w.put(keyBucket, append(encodeRevision(revision, 0), tombstoneMark), deletion)
}

// put adds a record, and keeps its arguments.
func (w *Writer) put(bucket string, key, value []byte) error {
	w.pending = append(w.pending, record{bucket, key, value})
	if w.pendingBytes += entryOverhead + len(key) + len(value); w.pendingBytes < transactionBytes {
		return nil
	}
	return w.commit()
}

// commit writes the pending records. The file is mapped anew each time, so that its pages do not add up in memory.
func (w *Writer) commit() error {
	if err := w.checkSpace(); err != nil {
		return err
	}
	db, err := bbolt.Open(w.db.file.Name(), 0, &bbolt.Options{
		PageSize: writtenPageSize, NoSync: true, NoGrowSync: true, InitialMmapSize: w.mapBytes(),
		OpenFile: func(string, int, os.FileMode) (*os.File, error) { return duplicate(w.db.file) },
	})
	if err == nil {
		err = errors.Join(db.Update(w.putPending), db.Close())
	}
	if err != nil {
		return fmt.Errorf("write the snapshot for etcd: %w", err)
	}
	clear(w.pending)
	w.pending, w.pendingBytes = w.pending[:0], 0
	return nil
}

// mapBytes is a size of the mapping that holds the next transaction. To map more, bbolt would copy all its records.
func (w *Writer) mapBytes() int {
	stat, err := w.db.file.Stat()
	if err != nil {
		return 0
	}
	return int(stat.Size()) + 4*w.pendingBytes
}

func (w *Writer) putPending(tx *bbolt.Tx) error {
	for _, name := range writtenBuckets {
		if _, err := tx.CreateBucketIfNotExists([]byte(name)); err != nil {
			return err
		}
	}
	for _, r := range w.pending {
		b, err := tx.CreateBucketIfNotExists([]byte(r.bucket))
		if err != nil {
			return err
		}
		b.FillPercent = 1 // records are appended
		if err := b.Put(r.key, r.value); err != nil {
			return fmt.Errorf("the record %.64q of the bucket %s: %w", r.key, r.bucket, err)
		}
	}
	return nil
}

// appendChecksum ends the file as `etcdctl snapshot save` does.
func (w *Writer) appendChecksum(ctx context.Context) (size int64, err error) {
	hash := sha256.New()
	if size, err = io.Copy(hash, interruptible{ctx, io.NewSectionReader(w.db.file, 0, 1<<62)}); err != nil {
		return 0, err
	}
	n, err := w.db.file.WriteAt(hash.Sum(nil), size)
	return size + int64(n), err
}
