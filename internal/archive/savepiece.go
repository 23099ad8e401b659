package archive

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"
)

const (
	// requestTimeout limits a listing or a small piece. A piece gets a second more for each slowestRate bytes.
	requestTimeout = 15 * time.Second
	slowestRate    = 64 << 10
	retryPause     = time.Second
	checkEvery     = idleSealEvery / 2
)

var errFileGone = errors.New("the newest base, or a piece after it, has disappeared from the target")

// savePieces saves the queue in order, until ctx ends, or lastSealed is closed and the queue is empty.
func (w *Writer) savePieces(ctx context.Context, lastSealed <-chan struct{}) {
	checked := time.Now()
	for last := false; !last; {
		select {
		case <-w.sealed:
		case <-lastSealed:
			last = true
		}
		for p := w.oldestPiece(); p != nil; p = w.oldestPiece() {
			if !w.savePiece(ctx, p) {
				return
			}
			if time.Since(checked) >= checkEvery {
				checked = time.Now()
				w.saving.Go(func() { w.checkFiles(ctx, p.chain, p.name.Seq) })
			}
		}
	}
}

func (w *Writer) oldestPiece() *sealedPiece {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) == 0 {
		return nil
	}
	return w.queue[0]
}

// savePiece tries until p is saved or ctx ends. All attempts write the same records, so a late one does no harm.
func (w *Writer) savePiece(ctx context.Context, p *sealedPiece) (saved bool) {
	for {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout+time.Duration(p.bytes/slowestRate)*time.Second)
		err := w.save(attempt, p.name, func(file io.Writer) error { return WritePiece(file, p.name, p.records) })
		cancel()
		if ctx.Err() != nil {
			return false
		}
		if w.report(savingPieces, err); err == nil {
			break
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return false
		}
	}
	p.records = nil // a base may hold on to p
	w.held.Add(-p.bytes)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queue = slices.Delete(w.queue, 0, 1)
	if p.chain.safe = p.confirmed; !p.name.Behind {
		p.chain.end = p.name.To
	}
	w.publishLocked(p.chain)
	close(p.saved)
	return true
}

func (w *Writer) save(ctx context.Context, n Name, write func(io.Writer) error) error {
	return w.cfg.Target.Save(ctx, n.String(), func(file io.Writer) error { return w.cfg.Recipients.Encrypt(file, write) })
}

// checkFiles ends a chain whose base was removed, as by a bucket's lifecycle rule, or a piece from there up to last.
// Further pieces would be useless. Each call lists the next folder of pieces, so that its cost is bounded.
func (w *Writer) checkFiles(ctx context.Context, c *openChain, last uint64) {
	w.mu.Lock()
	base, from := c.base, max(c.checked+1, c.base.Seq)
	to := min(last, (from/piecesPerFolder+1)*piecesPerFolder-1)
	if c.checked = to; to == last {
		c.checked = 0
	}
	w.mu.Unlock()
	if base.Seq == 0 || from > to {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	bases, errBases := w.cfg.Target.List(ctx, base.String())
	pieces, _, err := listFolder(ctx, w.cfg.Target, base.pieceFolder(from))
	pieces = slices.DeleteFunc(pieces, func(n Name) bool { return n.Seq < from || n.Seq > to })
	if err != nil || errBases != nil || slices.Contains(bases, base.String()) && uint64(len(pieces)) > to-from {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.newestBase == base { // or else retention may have removed it
		c.tap.Break(errFileGone)
		c.base, w.safe, w.end = Name{}, w.clock.start, time.Time{}
	}
}
