package v3api

import (
	"context"
	"io"
	"time"

	"github.com/witan-kv/witan/internal/util/pipe"
	"github.com/witan-kv/witan/store"
)

// SnapshotConverter reads a whole backup, and returns the file that Snapshot sends in its place. The file ends with
// the SHA-256 of its other bytes.
type SnapshotConverter func(ctx context.Context, backup io.Reader) (io.ReadCloser, error)

// convertHeartbeat is the time between two empty messages while a snapshot is converted. They keep clients and
// proxies from giving up on a silent stream.
const convertHeartbeat = 5 * time.Second

// writeBackup sends a backup, converted unless convert is nil.
func (w *snapshotWriter) writeBackup(ctx context.Context, b *store.Backup, convert SnapshotConverter) error {
	if convert == nil {
		return b.WriteSnapshot(w, ctx.Done())
	}
	plain := pipe.From(func(out io.Writer) error { return b.WriteTo(out, ctx.Done()) })
	stop := w.sendHeartbeats()
	file, err := convert(ctx, plain)
	stop()
	plain.Close()
	b.Close() // a slow client need not hold its versions on disk
	if err != nil {
		if ctx.Err() != nil {
			return store.ErrStopped
		}
		return err
	}
	defer func() { _ = file.Close() }() // it is only read
	_, err = io.Copy(w, file)
	return err
}

// sendHeartbeats sends empty messages until stop has returned. Nothing else may use w meanwhile.
func (w *snapshotWriter) sendHeartbeats() (stop func()) {
	stopping, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for heartbeats := time.Tick(convertHeartbeat); ; {
			select {
			case <-heartbeats:
				_ = w.send(0, 1) // a failure ends the call's context
			case <-stopping:
				return
			}
		}
	}()
	return func() {
		close(stopping)
		<-stopped
	}
}
