package offline

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/internal/v3auth"
	"github.com/witan-kv/witan/store/backup"
)

// Exported is the result of Export.
type Exported struct {
	BackupReport       // of what was read
	Bytes        int64 // of the snapshot
	LargestKey   int   // the most bytes of one v3 key with its value

	// Undecided are the writes in the log of a data directory that are not known to be committed, and so are not exported.
	Undecided Changes
	Damage    Damage // of a data directory
}

// Export writes the backup in r as a snapshot that etcd 3.4 to 3.7 restore. The snapshot also carries what etcd has no
// place for, so Restore brings all of the backup back.
//
// The file must be empty, and open for reading and writing. Temporary files as large as the v3 keys go to its
// directory. Memory does not grow with the keys.
func Export(ctx context.Context, r io.Reader, to *os.File) (Exported, error) {
	return export(ctx, r, to, func() error { return nil })
}

// ExportTemp is Export to a file in dir that has no name. The caller reads the file and closes it. checkSpace is
// called often, and its error ends the work.
func ExportTemp(ctx context.Context, r io.Reader, dir string, checkSpace func() error) (io.ReadCloser, error) {
	f, err := etcdsnap.TempFile(dir)
	if err != nil {
		return nil, err
	}
	if _, err := export(ctx, r, f, checkSpace); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil // export has not moved its offset
}

func export(ctx context.Context, r io.Reader, to *os.File, checkSpace func() error) (x Exported, err error) {
	dir := filepath.Dir(to.Name())
	in, err := openSource(ctx, r, dir, false)
	if err != nil {
		return x, err
	}
	defer in.Close()
	v2Users, v2Err := auth.Decode(in.Info().Auth)
	v3Users, v3Err := v3auth.Decode(in.Info().FlatAuth)
	if err := errors.Join(v2Err, v3Err); err != nil {
		return x, err
	}
	out := etcdsnap.NewWriter(to, dir, checkSpace)
	defer out.Close()
	if err := x.copyKeys(ctx, in, out); err != nil {
		return x, err
	}
	x.BackupReport = reportOf(in, v2Users, v3Users)
	x.Bytes, err = out.Finish(ctx, in.Info().Revision, v3Users)
	return x, err
}

// copyKeys gives out the leases and keys of v3, and lets it carry a backup with all else: the tree, its users, and
// the time that each lease has left.
func (x *Exported) copyKeys(ctx context.Context, in source, out *etcdsnap.Writer) error {
	info, stream := in.Info(), out.Carry()
	info.FlatAuth, info.Snapshot = "", false
	carried, err := backup.NewWriter(stream, info)
	if err != nil {
		return err
	}
	err = in.ReadFlat(func(l *backup.Lease) error {
		return errors.Join(out.AddLease(l), carried.AddLease(l))
	}, func(k *backup.FlatKey) error {
		x.LargestKey = max(x.LargestKey, len(k.Key)+len(k.Value))
		return errors.Join(context.Cause(ctx), out.AddKey(ctx, k))
	})
	for err == nil {
		var n backup.Node
		if n, err = in.Next(); err == nil {
			err = errors.Join(context.Cause(ctx), carried.Add(&n))
		}
	}
	if err != io.EOF { //nolint:errorlint // a wrapped io.EOF is a failure
		return err
	}
	if err := carried.Finish(); err != nil {
		return err
	}
	return stream.Flush()
}
