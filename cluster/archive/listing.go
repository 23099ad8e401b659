package archive

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A member saves half a million pieces a month, and listing them takes longer than replaying a day. So a Reader
// lists a chain from its end, and only as far back as it must. It always knows all bases and the pieces since the newest
// base, which is enough to order the chains and to tell histories apart.
const (
	parallelListings = 8
	// listingMargin is how long before a moment the listed pieces begin. It exceeds handover and the slack of
	// warnOfClocks, so that the unlisted pieces change no choice.
	listingMargin = time.Minute
)

// readCatalog lists the chains, in the order in which a replay prefers them: by member, and then the furthest first.
// Members give an entry slightly different times, so all commands must choose alike.
func (r *Reader) readCatalog(ctx context.Context) ([]*chainFiles, error) {
	r.setActivity("listing the archive")
	_, parents, err := listFolder(ctx, r.Target, Root)
	if err != nil {
		return nil, err
	}
	var chains []*chainFiles
	for _, parent := range parents {
		_, folders, err := listFolder(ctx, r.Target, parent)
		if err != nil {
			return nil, err
		}
		for _, folder := range folders {
			if c, ok := parseChain(folder); ok {
				chains = append(chains, &chainFiles{Chain: c, badBases: map[uint64]error{}, badPieces: map[uint64]error{}})
			}
		}
	}
	err = inParallel(ctx, len(chains), func(ctx context.Context, i int) (err error) {
		chains[i].bases, chains[i].unlisted, err = listOnceEach(ctx, r.Target, chains[i].Folder())
		return err
	})
	if err == nil {
		err = r.listSince(ctx, chains, Latest)
	}
	chains = slices.DeleteFunc(chains, func(c *chainFiles) bool { return len(c.bases)+len(c.pieces) == 0 })
	slices.SortStableFunc(chains, func(a, b *chainFiles) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(b.progress, a.progress), b.extent.To.Compare(a.extent.To))
	})
	return chains, err
}

// listSince lists the pieces that the moments from since on need, if all files are usable.
func (r *Reader) listSince(ctx context.Context, f founding, since time.Time) error {
	var folders []string
	for _, c := range f {
		folders = append(folders, c.foldersSince(since)...)
	}
	listed := make([][]listedPiece, len(folders))
	err := inParallel(ctx, len(folders), func(ctx context.Context, i int) error {
		r.setActivity("listing the archive: folder %d of %d", i+1, len(folders))
		names, _, err := listOnceEach(ctx, r.Target, folders[i])
		listed[i] = make([]listedPiece, len(names))
		for j, n := range names {
			listed[i][j] = listedPiece{n.Seq, n.Progress, n.From.UnixMilli(), n.To.UnixMilli(), n.Behind, n.Encrypted}
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, c := range f {
		n := len(c.foldersSince(since))
		if n > 0 {
			c.pieces = slices.Concat(append(listed[:n:n], c.pieces)...)
		}
		c.unlisted, listed = c.unlisted[:len(c.unlisted)-n], listed[n:]
		c.summarize()
	}
	return nil
}

func (r *Reader) listAll(ctx context.Context, f founding) error {
	return r.listSince(ctx, f, time.Time{})
}

// foldersSince returns the end of c.unlisted, from the last base before a moment on.
func (c *chainFiles) foldersSince(since time.Time) []string {
	for _, base := range slices.Backward(c.bases) {
		if base.To.Add(listingMargin).Before(since) {
			i, _ := slices.BinarySearch(c.unlisted, c.pieceFolder(base.Seq))
			return c.unlisted[i:]
		}
	}
	return c.unlisted
}

// isListedFrom reports whether all pieces that follow a base are listed.
func (c *chainFiles) isListedFrom(base Name) bool {
	return len(c.unlisted) == 0 || c.unlisted[len(c.unlisted)-1] < c.pieceFolder(base.Seq)
}

func (f founding) isListed() bool {
	return !slices.ContainsFunc(f, func(c *chainFiles) bool { return len(c.unlisted) > 0 })
}

// listOnceEach is listFolder with one file for each Seq. age -d leaves a decrypted copy, which sorts first.
func listOnceEach(ctx context.Context, t Target, folder string) (files []Name, folders []string, err error) {
	files, folders, err = listFolder(ctx, t, folder)
	return slices.CompactFunc(files, func(a, b Name) bool { return a.Seq == b.Seq }), folders, err
}

// inParallel calls list with the numbers below n, and stops at the first error.
func inParallel(ctx context.Context, n int, list func(ctx context.Context, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var started atomic.Int64
	var workers sync.WaitGroup
	for range min(n, parallelListings) {
		workers.Go(func() {
			for i := int(started.Add(1)); i <= n && ctx.Err() == nil; i = int(started.Add(1)) {
				if err := list(ctx, i-1); err != nil {
					cancel(err)
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}

// IsRoot reports whether t has the content of the folder Root at its top.
func IsRoot(ctx context.Context, t Target) (bool, error) {
	_, parents, err := listFolder(ctx, t, "")
	for _, parent := range parents {
		if !strings.Contains(parent, "-") || !strings.Contains(parent, "_") {
			continue
		}
		_, folders, err := listFolder(ctx, t, parent)
		if err != nil || slices.ContainsFunc(folders, func(folder string) bool { _, ok := parseChain(Root + folder); return ok }) {
			return err == nil, err
		}
	}
	return false, err
}
