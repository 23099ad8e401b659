package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// Verify loads every base and replays every piece that follows one. It prints the spans that can be restored,
// and returns all faults joined.
func (r *Reader) Verify(ctx context.Context, report io.Writer) error {
	var faults []error
	for _, f := range r.foundings {
		fmt.Fprintf(report, "founding %s, saved by %q\n", f.id(), f.members())
		if err := r.listAll(ctx, f); err != nil {
			return err
		}
		var bases, pieces int
		for _, c := range f {
			if err := r.verifyChain(ctx, c); err != nil {
				return err
			}
			bases, pieces = bases+len(c.bases), pieces+len(c.pieces)
		}
		fmt.Fprintf(report, "  chains: %d, bases: %d, pieces: %d\n", len(f), bases, pieces)
		for _, s := range f.spans() {
			fmt.Fprintf(report, "  can be restored: %s\n", r.formatSpan(s))
		}
		faults = append(faults, r.faults(f.runs())...)
		// A kill or an interrupted retention leaves pieces without a base. That is a fault only if Latest needs them.
		_, hasLatest := r.planLatest(f)
		for _, c := range f {
			switch {
			case len(c.bases) == 0 && !hasLatest && c == f.tips()[0].chainFiles:
				faults = append(faults, r.noBase(c))
			case len(c.bases) == 0:
				r.warnf("%v", r.noBase(c))
			case len(c.pieces) > 0 && c.pieces[0].seq < c.bases[0].Seq:
				fmt.Fprintf(report, "  no base for the pieces of %q from %s\n", c.Member, r.formatSpan(Span{c.extent.From, c.bases[0].To}))
			}
		}
	}
	return errors.Join(faults...)
}

// Age returns how long before now the archive was last current; it is negative if a clock was wrong. In each history it takes the
// chain with the most progress that can be restored, so that a misdated chain cannot make a stopped archive look fresh.
func (r *Reader) Age(now time.Time) (age time.Duration, ok bool) {
	for _, f := range r.foundings {
		usable := slices.DeleteFunc(slices.Clone(f), func(c *chainFiles) bool { return len(founding{c}.spans()) == 0 })
		if len(usable) == 0 {
			continue
		}
		spans := founding{usable.tips()[0].chainFiles}.spans()
		if d := now.Sub(spans[len(spans)-1].To); !ok || d.Abs() < age.Abs() {
			age, ok = d, true
		}
	}
	return age, ok
}

// verifyChain marks the bad files of c. It replays each base up to the next good base, and so begins with the newest.
func (r *Reader) verifyChain(ctx context.Context, c *chainFiles) error {
	until := Latest
	for _, base := range slices.Backward(c.bases) {
		err := r.play(ctx, c.runFrom(base), until, func(s State, record *Record) error { return s.Apply(record, "", nil) }, nil)
		if err != nil && !errors.Is(err, errBadFile) {
			return err
		}
		if c.badBases[base.Seq] == nil {
			until = base.To
		}
	}
	// Retention may have run meanwhile. It removes a base before its pieces, so those are not missing.
	left, _, err := listFolder(ctx, r.Target, c.Folder())
	c.bases = slices.DeleteFunc(c.bases, func(base Name) bool { return !slices.Contains(left, base) })
	return err
}
