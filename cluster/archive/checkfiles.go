package archive

import (
	"context"
	"errors"
	"slices"
	"time"
)

const (
	checkEvery = idleSealEvery / 2
	// listedBytes is about what a file takes in a listing of S3. That is as much as a small piece has.
	listedBytes = 500
)

var errFileGone = errors.New("the newest base, or a piece after it, has disappeared from the target")

// checkFiles ends a chain whose base was removed, or a piece from there up to last. Further pieces would be useless.
// It always looks for the base and its first piece, which a lifecycle rule or a clean-up job takes first.
func (w *Writer) checkFiles(ctx context.Context, c *openChain, last uint64) {
	w.mu.Lock()
	base, first := c.base, c.basePiece
	w.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if base.Seq == 0 || !w.isGone(ctx, base) && !w.isGone(ctx, first) && !w.nextFolderLacksPiece(ctx, c, base, last) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.newestBase == base { // or else retention may have removed it
		c.tap.Break(errFileGone)
		c.base, w.safe, w.end, w.lastLoss = Name{}, w.clock.start, time.Time{}, time.Now()
	}
}

// isGone lets a listing decide if Stat fails, because the member may lack the permission to read.
func (w *Writer) isGone(ctx context.Context, n Name) bool {
	if w.cfg.Target.Stat(ctx, n.String()) == nil {
		return false
	}
	found, err := w.cfg.Target.List(ctx, n.String())
	return err == nil && !slices.Contains(found, n.String())
}

// earnListing limits the LIST traffic to a bucket: the checks for lost files may spend half of the uploaded bytes.
// Retention lists each file once in any case, so those bytes are deducted first.
func (w *Writer) earnListing(uploaded int64) { w.listCredit.Add(max(uploaded-listedBytes, 0) / 2) }

// nextFolderLacksPiece lists one folder of the pieces from base to last, in turn, if the uploads have paid for that.
func (w *Writer) nextFolderLacksPiece(ctx context.Context, c *openChain, base Name, last uint64) bool {
	w.mu.Lock()
	from := max(c.checked+1, base.Seq)
	to := min(last, (from/piecesPerFolder+1)*piecesPerFolder-1)
	cost := int64(to%piecesPerFolder+1) * listedBytes
	if from > to || !w.cfg.Directory && w.listCredit.Load() < cost {
		w.mu.Unlock()
		return false
	}
	if c.checked = to; to == last {
		c.checked = 0
	}
	w.mu.Unlock()
	w.listCredit.Add(-cost)
	pieces, _, err := listFolder(ctx, w.cfg.Target, base.pieceFolder(from))
	pieces = slices.DeleteFunc(pieces, func(n Name) bool { return n.Seq < from || n.Seq > to })
	return err == nil && uint64(len(pieces)) <= to-from
}
