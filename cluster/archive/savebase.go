package archive

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/witan-kv/witan/internal/util/pipe"
)

const (
	// Snapshots keep old versions on the member's disk, so a base is given up after baseTimeout, or
	// after baseStall without progress.
	baseTimeout = 2 * time.Hour
	baseStall   = 2 * time.Minute
	// maxBasePause limits the pause after a failed base, which doubles.
	maxBasePause = time.Minute
)

var (
	errBaseStalled = fmt.Errorf("the base has made no progress for %v", baseStall)
	errBaseTooSlow = fmt.Errorf("the base is not saved after %v", baseTimeout)
)

// pinnedBase is a base that waits to be saved.
type pinnedBase struct {
	header    BaseHeader
	snapshots []Snapshot
	at        time.Time
}

func (b *pinnedBase) close() {
	for _, s := range b.snapshots {
		s.Close()
	}
}

func (w *Writer) baseIsDue(c *openChain) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return c.base.Seq == 0 || time.Since(c.pinnedAt) >= w.cfg.Interval
}

// pin returns nil if a store fails.
func (w *Writer) pin(c *openChain) *pinnedBase {
	header, snapshots, err := c.feed.Pin()
	if err != nil {
		w.report(savingBase, err)
		return nil
	}
	return &pinnedBase{header, snapshots, time.Now()}
}

// startBase saves and closes b in the background. first is the piece during which b was pinned.
func (w *Writer) startBase(ctx context.Context, b *pinnedBase, first *sealedPiece) {
	name, c := first.name, first.chain
	name.Base, name.From = true, name.To
	w.mu.Lock()
	defer w.mu.Unlock()
	w.savingBase = true
	w.saving.Go(func() {
		err := w.saveBase(ctx, name, b, first.saved)
		if ctx.Err() != nil {
			return
		}
		if w.report(savingBase, err); err == nil {
			w.cfg.Log.Info().Str("file", w.cfg.Target.Path(name.String())).Msg("a base of the archive was saved")
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.savingBase = false; err != nil {
			w.basePause = min(max(2*w.basePause, retryPause), maxBasePause)
			w.noBaseTill = time.Now().Add(w.basePause)
			return
		}
		c.base, c.basePiece, c.pinnedAt, w.newestBase, w.basePause = name, first.name, b.at, name, 0
		w.publishLocked(c)
		w.based.Wake()
	})
}

func (w *Writer) saveBase(ctx context.Context, name Name, b *pinnedBase, pieceSaved <-chan struct{}) error {
	ctx, stop := context.WithTimeoutCause(ctx, baseTimeout, errBaseTooSlow)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(baseStall, func() { cancel(errBaseStalled) })
	defer stall.Stop()

	// The pipe releases the snapshots when ctx ends, even if a write to the target never returns.
	content := pipe.From(func(out io.Writer) error {
		defer b.close()
		return WriteBase(stallWriter{out, stall}, name, b.header, func(group int, out io.Writer) error {
			return b.snapshots[group].WriteTo(out, ctx.Done())
		})
	})
	defer content.Close()
	context.AfterFunc(ctx, content.Close)

	select {
	case <-pieceSaved:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	// This comes first, or each start of a crash loop would leave half a base. A failure must not prevent the new base.
	cleanup, endCleanup := context.WithTimeout(ctx, requestTimeout)
	defer endCleanup()
	_ = w.cfg.Target.RemoveUnfinished(cleanup, name.parent(), func(path string) bool {
		n, ok := ParseName(path)
		return ok && (n.Number < name.Number || n.Base && n.Chain == name.Chain)
	})
	if err := w.save(ctx, name, content); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// stallWriter starts its timer again at each write.
type stallWriter struct {
	w     io.Writer
	timer *time.Timer
}

func (s stallWriter) Write(p []byte) (int, error) {
	s.timer.Reset(baseStall)
	return s.w.Write(p)
}
