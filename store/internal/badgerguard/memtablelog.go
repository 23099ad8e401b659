package badgerguard

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/store/internal/wire"
)

// verifyMemtables verifies all memtable logs except the newest. Badger treats a wrong checksum as
// a write interrupted by a crash, and drops the rest of the log. That can be true only for the
// newest log, because a log is synced before the next one is started. The high-water mark
// protects the newest log.
func verifyMemtables(dir string) error {
	logs, err := dirglob.Glob(dir, "*.mem")
	if err != nil {
		return fmt.Errorf("store: %w", err)
	}
	slices.Sort(logs)
	for _, path := range logs[:max(len(logs), 1)-1] {
		if err := verifyMemtable(path); err != nil {
			return fmt.Errorf("store: %s: %w", path, err)
		}
	}
	return nil
}

// logHeader is the size of the header of a memtable log or value log: the ID of an encryption key
// (we use none) and an initialization vector.
const logHeader = 20

// verifyMemtable verifies that a log consists of valid entries followed by zeros.
func verifyMemtable(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = readLog(f, func([]byte, int) error { return nil })
	return errors.Join(err, f.Close())
}

// readLog calls each with the key, including its version, and the size of every entry of a memtable
// log or value log. It returns the size of the file, and ErrDamaged unless the entries are valid and
// followed only by zeros.
func readLog(f *os.File, each func(key []byte, size int) error) (size int64, err error) {
	in := newLogReader(f)
	for key := in.entry(); key != nil; key = in.entry() {
		if err := each(key, len(in.buf)); err != nil {
			return 0, err
		}
	}
	for in.left > 0 && in.err == nil {
		if slices.ContainsFunc(in.take(min(in.left, 1<<16)), func(b byte) bool { return b != 0 }) {
			return 0, fmt.Errorf("something follows its end: %w", ErrDamaged)
		}
	}
	return in.size, in.err
}

// logReader reads log entries. An entry is a header, a key, a value, and their CRC-32C (4 bytes,
// big-endian).
type logReader struct {
	in   *bufio.Reader
	size int64 // of the file
	left int64
	buf  []byte
	err  error
}

// newLogReader returns a reader that is at the first entry of f, or has an error.
func newLogReader(f *os.File) *logReader {
	info, err := f.Stat()
	if err != nil {
		return &logReader{err: err}
	}
	r := &logReader{in: bufio.NewReaderSize(f, 1<<18), size: info.Size(), left: info.Size()}
	r.take(min(logHeader, r.left))
	return r
}

// take returns the next n bytes. They are valid until the next call.
func (r *logReader) take(n int64) []byte {
	if r.err != nil {
		return nil
	}
	if n > r.left {
		r.err = fmt.Errorf("an entry is cut off: %w", ErrDamaged)
		return nil
	}
	r.buf = slices.Grow(r.buf[:0], int(n))[:n]
	_, r.err = io.ReadFull(r.in, r.buf)
	r.left -= n
	return r.buf
}

// maxEntryHeader is the largest size of an entry's header: two bytes and three varints.
const maxEntryHeader = 22

// entry reads an entry and returns its key, which is valid until the next call. It returns nil at
// the end and after an error.
func (r *logReader) entry() (key []byte) {
	if r.err != nil {
		return nil
	}
	head, err := r.in.Peek(int(min(maxEntryHeader, r.left)))
	if err != nil {
		r.err = err
	}
	if r.err != nil || len(head) < 4 || head[2] == 0 { // no key: the end
		return nil
	}
	size := 2
	var lengths [3]uint64
	for i := range lengths {
		n, width := binary.Uvarint(head[size:])
		if width <= 0 {
			r.err = fmt.Errorf("an entry cannot be read: %w", ErrDamaged)
			return nil
		}
		lengths[i], size = n, size+width
	}
	content := uint64(size) + lengths[0] + lengths[1]
	if lengths[0] > uint64(r.left) || lengths[1] > uint64(r.left) {
		r.err = fmt.Errorf("an entry is cut off: %w", ErrDamaged)
		return nil
	}
	b := r.take(int64(content) + 4)
	if r.err == nil && wire.Checksum(b[:content]) != binary.BigEndian.Uint32(b[content:]) {
		r.err = fmt.Errorf("the checksum of an entry is wrong: %w", ErrDamaged)
	}
	if r.err != nil {
		return nil
	}
	return b[size:][:lengths[0]]
}
