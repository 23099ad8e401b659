package offline

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/store/backup"
)

// source is what a cluster is restored from. The methods are those of backup.Reader.
type source interface {
	Info() backup.Info
	ReadFlat(lease func(*backup.Lease) error, key func(*backup.FlatKey) error) error
	Next() (backup.Node, error)
	Nodes() uint64
	FlatKeys() uint64
	Leases() uint64
	SHA256() string
	Close()
}

// headBytes is how much of a file decides what it is.
const headBytes = 512

// openSource opens a backup of witan or a snapshot of etcd. The latter may need temporary files in tempDir.
func openSource(ctx context.Context, r io.Reader, tempDir string, skipHash bool) (source, error) {
	inPlace := isWholeFile(r)
	head, err := io.ReadAll(io.LimitReader(r, headBytes))
	if err != nil {
		return nil, fmt.Errorf("cluster: read backup: %w", err)
	}
	whole := io.MultiReader(bytes.NewReader(head), r)
	if !etcdsnap.Begins(head) {
		if err := rejectForeign(head); err != nil {
			return nil, err
		}
		return backup.NewReader(whole)
	}
	if inPlace {
		whole = r
	}
	open := etcdsnap.Open
	if skipHash {
		open = etcdsnap.OpenSkippingHash
	}
	s, err := open(ctx, whole, tempDir)
	if err != nil {
		return nil, err
	}
	return newEtcdSource(ctx, s)
}

// isWholeFile reports whether r is a regular file of which nothing has been read.
func isWholeFile(r io.Reader) bool {
	f, ok := r.(*os.File)
	if !ok {
		return false
	}
	stat, statErr := f.Stat()
	offset, seekErr := f.Seek(0, io.SeekCurrent)
	return errors.Join(statErr, seekErr) == nil && stat.Mode().IsRegular() && offset == 0
}
