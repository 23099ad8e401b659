package archive

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// outline is what retention knows of a chain. It comes without a listing of the pieces, which could take more bytes
// than the pieces have.
type outline struct {
	Chain
	stretches []stretch
	folders   []uint64 // the lowest Seq that belongs into each folder of pieces, in order
}

// listChains returns the chains with the member, cluster and founding of like, oldest first.
func listChains(ctx context.Context, t Target, like Chain) (chains []Chain, _ error) {
	_, folders, err := listFolder(ctx, t, like.parent())
	for _, folder := range folders {
		if c, ok := parseChain(folder); ok {
			chains = append(chains, c)
		}
	}
	slices.SortStableFunc(chains, func(a, b Chain) int { return cmp.Compare(a.Number, b.Number) })
	return chains, err
}

// outlineChains returns own and the chains before it, oldest first. Later chains may still wait for their bases.
func outlineChains(ctx context.Context, t Target, own Chain) (outlines []outline, _ error) {
	chains, err := listChains(ctx, t, own)
	for _, c := range chains {
		if err == nil && (c == own || c.Number < own.Number) {
			o := outline{Chain: c}
			err = o.read(ctx, t)
			outlines = append(outlines, o)
		}
	}
	return outlines, err
}

func (o *outline) read(ctx context.Context, t Target) error {
	bases, folders, err := listFolder(ctx, t, o.Folder())
	for _, folder := range folders {
		if n, _ := strconv.ParseUint(path.Base(folder), 10, 64); folder == o.pieceFolder(n*piecesPerFolder) {
			o.folders = append(o.folders, n*piecesPerFolder)
		}
	}
	if err != nil || len(bases) == 0 {
		return err
	}
	end, err := o.findEnd(ctx, t, bases[len(bases)-1].Seq)
	o.stretches = make([]stretch, len(bases))
	for i, base := range slices.Backward(bases) {
		o.stretches[i], end = stretch{base, max(end.Sub(base.To), 0)}, base.To
	}
	return err
}

// findEnd returns the end of the last piece, by an exponential search from the piece first. If that piece is missing,
// the end is zero. Another hole can only make the end earlier.
func (o *outline) findEnd(ctx context.Context, t Target, first uint64) (end time.Time, _ error) {
	for next, step, growing := first, uint64(1), true; step > 0; {
		found, _, err := listFolder(ctx, t, o.piecePrefix(next+step-1))
		if err != nil {
			return end, err
		}
		if len(found) > 0 {
			end, next = found[0].To, next+step
		}
		if growing = growing && len(found) > 0; growing {
			step *= 2
		} else {
			step /= 2
		}
	}
	return end, nil
}

// remover removes files, and counts them.
type remover struct {
	target        Target
	bases, pieces int
}

// removeBefore removes the files of a chain whose Seq is less than seq. It begins with the
// bases and stops at an error, so that no base is left without its pieces.
func (r *remover) removeBefore(ctx context.Context, o outline, seq uint64) (err error) {
	for _, s := range o.stretches {
		if err == nil && s.base.Seq < seq {
			err = r.remove(ctx, s.base, &r.bases)
		}
	}
	for _, prefix := range o.prefixesBefore(seq) {
		if err != nil {
			break
		}
		var pieces []Name
		pieces, _, err = listFolder(ctx, r.target, prefix)
		for _, n := range pieces {
			if err == nil && n.Seq < seq {
				err = r.remove(ctx, n, &r.pieces)
			}
		}
	}
	return err
}

// prefixesBefore returns the prefixes of exactly the pieces before seq: whole folders, then hundreds, tens and ones.
func (o *outline) prefixesBefore(seq uint64) (prefixes []string) {
	for _, first := range o.folders {
		end := min(seq, first+piecesPerFolder)
		for count, zeros := uint64(piecesPerFolder), "000"; count > 0; count, zeros = count/10, strings.TrimPrefix(zeros, "0") {
			for ; first+count <= end; first += count {
				prefixes = append(prefixes, strings.TrimSuffix(o.piecePrefix(first), zeros))
			}
		}
	}
	return prefixes
}

func (r *remover) remove(ctx context.Context, n Name, count *int) error {
	if err := r.target.Remove(ctx, n.String()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	*count++
	return ctx.Err()
}
