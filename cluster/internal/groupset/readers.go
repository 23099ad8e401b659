package groupset

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/internal/util/ctxtime"
	"github.com/witan-kv/witan/internal/util/pipe"
)

// A snapshot, a backup, a listing and a large range are read at one index. So all that is overwritten meanwhile stays in the store,
// and Dragonboat cuts no log while it streams a snapshot. The reader sets the pace, and could fill this member's disk.
//
// A time limit would end the large transfers that do no harm. So a reader is given up only when the writes since
// its start exceed the spare space that is left. They take their size once or twice, so a third of the space remains.

const (
	readerPoll = 100 * time.Millisecond
	// The low-water mark divided by this may always be written, so that a member with a short disk still gives backups.
	leastPinnedDivisor = 8
)

// ErrSlowReader means that a reader was given up.
var ErrSlowReader = errors.New("cluster: the reader is too slow: the old data that is kept for it would fill this member's disk")

// WatchReader returns a context that ends with the cause ErrSlowReader if a reader that begins now must be given up.
// The caller must call stop.
func (s *Set) WatchReader(ctx context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	before := s.writtenBytes()
	go func() {
		for ctxtime.Sleep(ctx, readerPoll) {
			pinned := s.writtenBytes() - before
			if _, lowWater := s.Disk.Free(); pinned > lowWater/leastPinnedDivisor && pinned > raftgroup.SpareBytes(s.Disk, s.raftGroups()) {
				cancel(ErrSlowReader)
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}

func (s *Set) writtenBytes() (bytes int64) {
	for _, g := range s.All() {
		bytes += g.WrittenBytes()
	}
	return bytes
}

// CopyPinned gives a reader what write writes. write must release its data when it returns. If the reader is
// given up, write fails at once, even while the reader blocks.
func (s *Set) CopyPinned(reader io.Writer, write func(io.Writer) error) error {
	ctx, stop := s.WatchReader(context.Background())
	defer stop()
	content := pipe.From(write)
	defer content.Close()
	context.AfterFunc(ctx, content.Close)
	_, err := io.Copy(reader, content)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// CopySnapshot is CopyPinned for a snapshot, which it closes.
func (s *Set) CopySnapshot(reader io.Writer, snap raftgroup.Snapshot, stop <-chan struct{}) error {
	return s.CopyPinned(reader, func(w io.Writer) error {
		defer snap.Close()
		return snap.WriteTo(w, stop)
	})
}
