package store

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"

	"github.com/witan-kv/witan/internal/durable"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// ErrBadSnapshot says that what Restore was given is no complete, undamaged
// snapshot of this group. The store is as it was.
var ErrBadSnapshot = errors.New("store: bad snapshot")

// Restore replaces everything in the store by the snapshot that r holds, and
// returns when that is durable. Reads that began before go on in what was
// there before. Until the snapshot is complete and verified nothing changes;
// a crash at any moment leaves the one or the other. Restore is not called
// together with Apply. It ends with ErrStopped when stop is closed.
func (s *Store) Restore(r io.Reader, stop <-chan struct{}) error {
	s.restoreMu.Lock()
	defer s.restoreMu.Unlock()
	seq := s.seq + 1
	dir := databaseDir(s.opt.Dir, seq)
	if err := s.fill(dir, r, s.interrupted(stop)); err != nil {
		return errors.Join(fmt.Errorf("store: restore: %w", err), os.RemoveAll(dir))
	}
	db, c, err := s.openDatabase(dir, s.opt.dbOptions())
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	if err := s.switchTo(db, c, seq); err != nil {
		return errors.Join(err, db.Destroy())
	}
	return nil
}

// switchTo goes on with another database. The one used so far is completed
// first, for the readers it has, and goes when they are done.
func (s *Store) switchTo(db *mvcc.DB, c checkpoint, seq uint64) error {
	return s.engine.Quiesce(func() error {
		if err := writeCurrent(s.opt.Dir, seq); err != nil {
			return err
		}
		s.seq = seq
		s.use(db, c)
		if err := s.shrinkHistory(); err != nil {
			s.engine.Fail(err)
		}
		return nil
	})
}

// fill makes a database of a snapshot. It is written without syncing each
// batch, and is on the disk when it is closed.
func (s *Store) fill(dir string, r io.Reader, interrupted func() error) (err error) {
	in := newSnapshotReader(r)
	c, err := in.header()
	if err != nil {
		return err
	}
	if c.group != s.opt.Group || c.groups != s.opt.Groups {
		return fmt.Errorf("it is of group %d of %d: %w", c.group, c.groups, ErrBadSnapshot)
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	importer, err := mvcc.NewImporter(dir, s.opt.dbOptions())
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, importer.Close()); err == nil {
			err = durable.Sync(s.opt.Dir)
		}
	}()
	if err := copyVersions(importer, in, &c.head, interrupted); err != nil {
		return err
	}
	return importer.Commit(c.encode())
}

// copyVersions writes all versions of a snapshot to the database, and verifies
// the snapshot by the way.
func copyVersions(importer *mvcc.Importer, in *snapshotReader, h *head, interrupted func() error) error {
	for n := 0; ; n++ {
		if n%checkEvery == 0 {
			if err := interrupted(); err != nil {
				return err
			}
		}
		m, err := in.next(h)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := importer.Add(m); err != nil {
			return err
		}
	}
}

// snapshotReader reads what Snapshot.WriteTo has written, and checks it.
type snapshotReader struct {
	in    *bufio.Reader
	sum   hash.Hash32
	count uint64
	value bytes.Buffer

	newest uint64 // event
}

func newSnapshotReader(r io.Reader) *snapshotReader {
	return &snapshotReader{in: bufio.NewReaderSize(r, 1<<18), sum: wire.NewHash()}
}

// bad turns an error of reading into one that says what it means.
func bad(what string, err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("%s: %w: %w", what, err, ErrBadSnapshot)
}

// header reads everything before the records.
func (r *snapshotReader) header() (checkpoint, error) {
	magic, err := r.bytes(uint64(len(snapshotMagic)) + 1)
	if err != nil {
		return checkpoint{}, bad("header", err)
	}
	if !BeginsSnapshot([]byte(magic)) {
		return checkpoint{}, fmt.Errorf("it begins with %q: %w", magic, ErrBadSnapshot)
	}
	raw, err := r.text()
	if err != nil {
		return checkpoint{}, bad("checkpoint", err)
	}
	c, err := decodeCheckpoint(raw)
	if err != nil {
		return checkpoint{}, bad("checkpoint", err)
	}
	return c, nil
}

// next reads one version. io.EOF says that there are no more and that all that
// was read is what was written.
func (r *snapshotReader) next(h *head) (mvcc.Mutation, error) {
	kind, err := r.ReadByte()
	if err != nil {
		return mvcc.Mutation{}, bad("record", err)
	}
	if kind == snapshotEnd {
		return mvcc.Mutation{}, r.trailer()
	}
	key, err := r.text()
	if err != nil {
		return mvcc.Mutation{}, bad("record", err)
	}
	index, err := binary.ReadUvarint(r)
	if err != nil {
		return mvcc.Mutation{}, bad("record", err)
	}
	m := mvcc.Mutation{Key: key, Version: mvcc.Version{Index: index, Tombstone: kind == snapshotEmptied}}
	if kind == snapshotValue {
		if m.Value, err = r.text(); err != nil {
			return mvcc.Mutation{}, bad("record", err)
		}
	}
	if kind > snapshotEmptied || !validKey(key) || index > h.Frontier || key[0] == mvcc.SpaceHistory && !r.happened(&m) {
		return mvcc.Mutation{}, bad("record", wire.ErrMalformed)
	}
	r.count++
	return m, nil
}

// happened tells whether a record of the history follows those before it.
func (r *snapshotReader) happened(m *mvcc.Mutation) bool {
	index, ok := mvcc.ParseHistoryKey(m.Key)
	ok = ok && index == m.Index && index > r.newest && !m.Tombstone
	r.newest = index
	return ok
}

func validKey(key string) bool {
	return len(key) > 1 && len(key) <= MaxKeyBytes+9 &&
		(key[0] == mvcc.SpaceNode || key[0] == mvcc.SpaceExpiry || key[0] == mvcc.SpaceHistory)
}

// trailer checks the count and the checksum.
func (r *snapshotReader) trailer() error {
	count, err := binary.ReadUvarint(r)
	if err != nil {
		return bad("trailer", err)
	}
	if count != r.count {
		return fmt.Errorf("it has %d records and says %d: %w", r.count, count, ErrBadSnapshot)
	}
	want := r.sum.Sum32()
	var b [4]byte
	if _, err := io.ReadFull(r.in, b[:]); err != nil {
		return bad("trailer", err)
	}
	if got := binary.LittleEndian.Uint32(b[:]); got != want {
		return fmt.Errorf("its checksum is %08x, it should be %08x: %w", got, want, ErrBadSnapshot)
	}
	return io.EOF
}

// ReadByte makes the reader an io.ByteReader for varints.
func (r *snapshotReader) ReadByte() (byte, error) {
	b, err := r.in.ReadByte()
	if err == nil {
		_, _ = r.sum.Write([]byte{b})
	}
	return b, err
}

func (r *snapshotReader) text() (string, error) {
	n, err := binary.ReadUvarint(r)
	if err != nil {
		return "", err
	}
	return r.bytes(n)
}

// bytes reads n bytes. A length that damage has made huge costs no memory that
// the data does not fill.
func (r *snapshotReader) bytes(n uint64) (string, error) {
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
