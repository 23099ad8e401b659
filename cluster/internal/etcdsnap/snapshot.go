package etcdsnap

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"go.etcd.io/bbolt"

	"github.com/witan-kv/witan/internal/buildinfo"
)

// The buckets. etcd creates all of them at its first start.
const (
	keyBucket   = "key"
	metaBucket  = "meta"
	leaseBucket = "lease"
	authBucket  = "auth"
	userBucket  = "authUsers"
	roleBucket  = "authRoles"
)

// Snapshot is an open snapshot of etcd. It is not safe for concurrent use.
type Snapshot struct {
	Revision    int64  // that etcd would have after a restore
	Users       string // an encoded v3auth.Table; "" if there are neither users nor roles
	SHA256      string // of the database, in hexadecimal
	Checksummed bool   // the file ends with that

	// What Read has found so far.
	Keys, Leases uint64
	Detached     uint64 // keys whose lease is not in the file; they are given without one

	db      database
	tempDir string
}

// Open checks the checksum and the pages of a snapshot, and reads all but its keys and leases. If r is an
// *os.File, it must be a regular file, and is read from its beginning. Temporary files go to tempDir. The caller
// must close the Snapshot.
func Open(ctx context.Context, r io.Reader, tempDir string) (*Snapshot, error) {
	return open(ctx, r, tempDir, false)
}

// OpenSkippingHash is Open for a file that may end with a wrong SHA-256. Its pages are still checked.
func OpenSkippingHash(ctx context.Context, r io.Reader, tempDir string) (*Snapshot, error) {
	return open(ctx, r, tempDir, true)
}

// Close releases the file. It does not close the reader that Open got.
func (s *Snapshot) Close() { _ = s.db.file.Close() } // it is only read

func open(ctx context.Context, r io.Reader, tempDir string, skipHash bool) (*Snapshot, error) {
	s, _, err := openFile(ctx, r, tempDir, skipHash)
	if err != nil {
		return nil, err
	}
	if err = s.db.view(s.readRevision); err == nil {
		s.Users, err = readUsers(ctx, s.db)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// openFile returns a Snapshot whose database is safe to read, and of which nothing has been read.
func openFile(ctx context.Context, r io.Reader, tempDir string, skipHash bool) (*Snapshot, meta, error) {
	f, err := mappable(ctx, r, tempDir)
	if err != nil {
		return nil, meta{}, err
	}
	s := &Snapshot{db: database{f}, tempDir: tempDir}
	m, err := currentMeta(f)
	if err == nil {
		err = s.check(ctx, m, skipHash)
	}
	if err != nil {
		s.Close()
		return nil, meta{}, err
	}
	return s, m, nil
}

func (s *Snapshot) check(ctx context.Context, m meta, skipHash bool) error {
	sum, stated, err := checkLength(ctx, s.db.file, m)
	if err != nil {
		return err
	}
	s.SHA256, s.Checksummed = hex.EncodeToString(sum), bytes.Equal(sum, stated)
	if len(stated) > 0 && !s.Checksummed && !skipHash {
		return damaged("its SHA-256 is %x, its end says %x", sum, stated)
	}
	if err := checkPages(ctx, s.db.file, m); err != nil {
		return err
	}
	return s.db.view(checkSchema)
}

// checkSchema returns an error unless the database is that of a known release of etcd.
func checkSchema(tx *bbolt.Tx) error {
	if tx.Bucket([]byte(keyBucket)) == nil && tx.Bucket([]byte(userBucket)) == nil {
		return errors.New("the file is a database of bbolt, but not one of etcd 3: it lacks etcd's buckets")
	}
	for _, name := range []string{keyBucket, metaBucket, leaseBucket, authBucket, userBucket, roleBucket} {
		if tx.Bucket([]byte(name)) == nil {
			return damaged("it lacks the bucket %q, or is not etcd's", name)
		}
	}
	if version := storageVersion(tx); buildinfo.AtLeast(version, 3, 8) {
		return fmt.Errorf("the snapshot is of etcd %.32q, and this version reads those of 3.4 to 3.7; copy the keys with witanctl migrate", version)
	}
	return nil
}

// storageVersion returns "" for a database of etcd 3.5 or earlier.
func storageVersion(tx *bbolt.Tx) string {
	return string(tx.Bucket([]byte(metaBucket)).Get([]byte("storageVersion")))
}

// readRevision finds the current revision. If the last changes were deletions, a compaction may have
// removed them, and then only its own records show how far etcd had come.
func (s *Snapshot) readRevision(tx *bbolt.Tx) error {
	lastChange, _ := tx.Bucket([]byte(keyBucket)).Cursor().Last()
	settings := tx.Bucket([]byte(metaBucket))
	s.Revision = 1
	for _, b := range [][]byte{lastChange, settings.Get([]byte(scheduledCompaction)), settings.Get([]byte(finishedCompaction))} {
		if b == nil {
			continue
		}
		revision, _, err := decodeRevision(b)
		if err != nil {
			return err
		}
		s.Revision = max(s.Revision, revision)
	}
	return nil
}
