package offline

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/witan-kv/witan/store/backup"
)

// ConvertSnapshot writes the snapshot of etcd 3 in r as a backup, with the keys of v2 if it carries them.
// Temporary files go to os.TempDir.
func ConvertSnapshot(ctx context.Context, r io.Reader, w io.Writer) error {
	in, err := openSource(ctx, r, os.TempDir(), false)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := backup.NewWriter(w, in.Info())
	if err != nil {
		return err
	}
	err = in.ReadFlat(out.AddLease, out.AddFlatKey)
	for err == nil {
		var n backup.Node
		if n, err = in.Next(); err == nil {
			err = errors.Join(context.Cause(ctx), out.Add(&n))
		}
	}
	if err != io.EOF { //nolint:errorlint // a wrapped io.EOF is a failure
		return err
	}
	return out.Finish()
}
