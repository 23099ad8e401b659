package etcdsnap

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Errors that say what is wrong with a file.
var (
	ErrTruncated = errors.New("the snapshot of etcd is cut off")
	ErrDamaged   = errors.New("the snapshot of etcd is damaged")
)

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrDamaged, fmt.Sprintf(format, args...))
}

// TempFile creates a file in dir that is gone once it is closed.
func TempFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, ".witan-*")
	if err != nil {
		return nil, fmt.Errorf("a snapshot of etcd needs temporary files: %w", err)
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// duplicate returns another descriptor of an open file, which need not have a name.
func duplicate(f *os.File) (*os.File, error) {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Name(), err)
	}
	return os.NewFile(uintptr(fd), f.Name()), nil
}

// mappable returns a file with the content of r, which the caller must close. Unless r is a regular file
// itself, that is a copy in tempDir.
func mappable(ctx context.Context, r io.Reader, tempDir string) (*os.File, error) {
	if f, ok := r.(*os.File); ok {
		// etcd locks its database. Other errors are left to bbolt, which takes the same lock.
		if err := unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
			return nil, fmt.Errorf("%s is in use, probably by a running etcd; save a snapshot with: etcdctl snapshot save FILE", f.Name())
		}
		return duplicate(f)
	}
	f, err := TempFile(tempDir)
	if err != nil {
		return nil, err
	}
	if _, err := io.Copy(f, interruptible{ctx, r}); err != nil {
		return nil, errors.Join(fmt.Errorf("copy the snapshot of etcd to a temporary file: %w", err), f.Close())
	}
	return f, nil
}

// interruptible is a reader that fails once its context has ended.
type interruptible struct {
	ctx context.Context
	io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.Reader.Read(p)
}

// checkLength returns the SHA-256 of the database in f, and the one at the end of the file, if any. Only the
// length tells whether there is one: a database consists of whole pages.
func checkLength(ctx context.Context, f *os.File, m meta) (sum, stated []byte, err error) {
	stat, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	size := uint64(stat.Size())
	extra := size % m.pageSize
	switch {
	case size/m.pageSize < m.pages:
		return nil, nil, fmt.Errorf("%w after %d of %d bytes; it was not written or copied to its end", ErrTruncated, size, m.pages*m.pageSize)
	case extra != 0 && extra < sha256.Size:
		return nil, nil, fmt.Errorf("%w in the SHA-256 at its end, or was altered: bytes beyond its last page: %d", ErrTruncated, extra)
	case extra > sha256.Size:
		return nil, nil, damaged("it has %d bytes beyond its last page; was it copied as text?", extra)
	}
	hash, end := sha256.New(), make([]byte, extra)
	if _, err := io.Copy(hash, interruptible{ctx, io.NewSectionReader(f, 0, int64(size-extra))}); err != nil {
		return nil, nil, err
	}
	if _, err := f.ReadAt(end, int64(size-extra)); err != nil {
		return nil, nil, err
	}
	return hash.Sum(nil), end, nil
}
