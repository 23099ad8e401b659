package offline

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/store/backup"
)

// Exported is the result of Export.
type Exported struct {
	BackupReport       // of what was read
	Bytes        int64 // of the snapshot
	LargestKey   int   // the most bytes of one v3 key with its value

	// EtcdRevision is the revision at which etcd begins.
	EtcdRevision int64

	Damage Damage // of a data directory
}

// errOnlyV2Auth refuses an export that would open the keys. In witan, v2's auth also closes the v3 API.
var errOnlyV2Auth = errors.New("only the v2 API has authentication enabled, and etcd ignores v2's users, so it would serve the keys to everybody; " +
	"enable authentication for the v3 API first, or add --without-users and enable it in etcd before clients can connect")

// Export writes the backup in r as a snapshot that etcd 3.4 to 3.7 restore. The snapshot also carries what etcd has no
// place for, so Restore brings all of the backup back.
//
// etcd begins at a revision from the clock, as a restored cluster does. That is above the revisions of any writes after
// the backup, and below those of a later Restore. Of c, only the clock, the logger, WithoutUsers and KeepRevision count.
//
// The file must be empty, and open for reading and writing. Temporary files as large as the v3 keys go to its
// directory. Memory does not grow with the keys.
func Export(ctx context.Context, c Config, r io.Reader, to *os.File) (Exported, error) {
	return export(ctx, &c, r, to, func() error { return nil })
}

// ExportTemp is Export to a file in dir that has no name. The caller reads the file and closes it. checkSpace is
// called often, and its error ends the work. The file stands in for a snapshot of etcd, so it is a plain copy.
func ExportTemp(ctx context.Context, r io.Reader, dir string, checkSpace func() error) (io.ReadCloser, error) {
	f, err := etcdsnap.TempFile(dir)
	if err != nil {
		return nil, err
	}
	if _, err := export(ctx, &Config{WithoutUsers: true, KeepRevision: true}, r, f, checkSpace); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil // export has not moved its offset
}

func export(ctx context.Context, c *Config, r io.Reader, to *os.File, checkSpace func() error) (x Exported, err error) {
	dir := filepath.Dir(to.Name())
	in, err := openSource(ctx, r, dir, false)
	if err != nil {
		return x, err
	}
	defer in.Close()
	v2Users, v2Err := v2auth.Decode(in.Info().Auth)
	v3Users, v3Err := v3auth.Decode(in.Info().FlatAuth)
	if err := errors.Join(v2Err, v3Err); err != nil {
		return x, err
	}
	if v2, v3 := userReports(v2Users, v3Users); v2.Enabled && !v3.Enabled && !c.WithoutUsers {
		return x, errOnlyV2Auth
	}
	out := etcdsnap.NewWriter(to, dir, checkSpace)
	defer out.Close()
	if err := x.copyKeys(ctx, in, out); err != nil {
		return x, err
	}
	x.BackupReport = reportOf(in, v2Users, v3Users)
	x.EtcdRevision = max(in.Info().Revision, 1)
	if !c.KeepRevision {
		x.EtcdRevision = max(x.EtcdRevision, int64(origin.First(c.now(), uint64(x.EtcdRevision), c.log())))
	}
	x.Bytes, err = out.Finish(ctx, x.EtcdRevision, v3Users)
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
