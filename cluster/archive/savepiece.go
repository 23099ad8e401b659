package archive

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/util/pipe"
)

const (
	// requestTimeout limits a listing or a small piece. A piece gets a second more for each slowestRate bytes.
	requestTimeout = 15 * time.Second
	slowestRate    = 64 << 10
	retryPause     = time.Second
)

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
		content := pipe.From(func(out io.Writer) error { return WritePiece(out, p.name, p.records) })
		err := w.save(attempt, p.name, content)
		content.Close()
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
