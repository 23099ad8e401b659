package archive

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Span is a range of moments that can be restored. It includes both ends.
type Span struct{ From, To time.Time }

func (s Span) has(t time.Time) bool { return !t.Before(s.From) && !t.After(s.To) }

// mergeSpans sorts spans in place, and joins those that touch.
func mergeSpans(spans []Span) (merged []Span) {
	slices.SortFunc(spans, func(a, b Span) int { return a.From.Compare(b.From) })
	for _, s := range spans {
		if last := len(merged) - 1; last < 0 || s.From.After(merged[last].To) {
			merged = append(merged, s)
		} else if s.To.After(merged[last].To) {
			merged[last].To = s.To
		}
	}
	return merged
}

// chainFiles is the listing of one chain. It has at least one file.
type chainFiles struct {
	Chain
	bases, pieces []Name         // by Seq
	extent        Span           // of all files, usable or not
	progress      uint64         // the highest of those files
	history       int            // from 1 if the founding was set back, or else 0
	bad           map[Name]error // the files that a replay has found unusable
}

// readCatalog lists the chains below a folder, in the order in which a replay prefers them: by member, and
// then the newest first. Members give an entry slightly different times, so all commands must choose alike.
func readCatalog(ctx context.Context, t Target, folder string) ([]*chainFiles, error) {
	names, err := Walk(ctx, t, folder)
	chains := map[Chain]*chainFiles{}
	for _, n := range names {
		c := chains[n.Chain]
		if c == nil {
			c = &chainFiles{Chain: n.Chain, extent: Span{n.From, n.To}, bad: map[Name]error{}}
			chains[n.Chain] = c
		}
		c.add(n)
	}
	return slices.SortedFunc(maps.Values(chains), func(a, b *chainFiles) int {
		return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(b.Number, a.Number), cmp.Compare(a.Nonce, b.Nonce))
	}), err
}

// add takes the files in the order of their paths.
func (c *chainFiles) add(n Name) {
	n.Chain = c.Chain // its own strings would keep each path in memory
	list := &c.pieces
	if n.Base {
		list = &c.bases
	}
	if len(*list) > 0 && (*list)[len(*list)-1].Seq == n.Seq {
		return // age -d has left a decrypted copy, which sorts first
	}
	*list, c.progress = append(*list, n), max(c.progress, n.Progress)
	if n.From.Before(c.extent.From) {
		c.extent.From = n.From
	}
	if n.To.After(c.extent.To) {
		c.extent.To = n.To
	}
}

// replayRun is a base and the pieces that can be replayed on it, as far as is known.
type replayRun struct {
	chain  *chainFiles
	base   Name
	pieces []Name
	fault  error // why the run ends before its chain, or nil
}

// runs returns a run for each base, the newest first.
func (c *chainFiles) runs() (runs []replayRun) {
	for _, base := range slices.Backward(c.bases) {
		runs = append(runs, c.runFrom(base))
	}
	return runs
}

func (c *chainFiles) runFrom(base Name) replayRun {
	first, _ := slices.BinarySearchFunc(c.pieces, base.Seq, func(n Name, seq uint64) int { return cmp.Compare(n.Seq, seq) })
	rest := c.pieces[first:]
	run := replayRun{chain: c, base: base, fault: c.bad[base]}
	last := c.bases[len(c.bases)-1].Seq // a base is saved after its piece
	for i := 0; run.fault == nil && (i < len(rest) || base.Seq+uint64(i) <= last); i++ {
		if seq := base.Seq + uint64(i); i == len(rest) || rest[i].Seq != seq {
			run.fault = fmt.Errorf("%s%010d-*.piece: %w", c.pieceFolder(seq), seq, errMissing)
		} else if run.fault = c.bad[rest[i]]; run.fault == nil {
			run.pieces = rest[:i+1]
		}
	}
	return run
}

// reaches reports whether the run has all records of its chain up to t, and its base no later ones.
func (run replayRun) reaches(t time.Time) bool {
	return len(run.pieces) > 0 && Span{run.base.To, run.pieces[len(run.pieces)-1].To}.has(t)
}

// spans returns the moments at which the run shows the state of the cluster.
func (run replayRun) spans() (spans []Span) {
	for i, p := range run.pieces {
		switch {
		case p.Behind:
		case i == 0:
			spans = append(spans, Span{p.To, p.To})
		case run.pieces[i-1].Behind:
			spans = append(spans, Span{p.From, p.To})
		default:
			spans[len(spans)-1].To = p.To
		}
	}
	return spans
}

// runs returns all runs, in the order in which a replay prefers them.
func (f founding) runs() (runs []replayRun) {
	for _, c := range f {
		runs = append(runs, c.runs()...)
	}
	return runs
}

func (f founding) spans() (spans []Span) {
	for _, run := range f.runs() {
		spans = append(spans, run.spans()...)
	}
	return mergeSpans(spans)
}

// handover is how long after a base other members' chains are preferred. A listing that moves to a chain
// right at its base would miss the changes that the base has, and the previous member applied later.
const handover = 5 * time.Second

// runSpan is a span that a run can serve.
type runSpan struct {
	Span
	run *replayRun
}

// choices returns the spans of all runs. The first that has a moment names the chain for that moment.
func (f founding) choices() []runSpan {
	var settled, all []runSpan
	for _, run := range f.runs() {
		for _, s := range run.spans() {
			all = append(all, runSpan{s, &run})
			if from := run.base.To.Add(handover); from.After(s.From) {
				s.From = from
			}
			if !s.From.After(s.To) {
				settled = append(settled, runSpan{s, &run})
			}
		}
	}
	return append(settled, all...)
}

// chainTip is the newest chain of a member, and the last moment at which the member was not behind.
type chainTip struct {
	*chainFiles
	current time.Time
}

// tips returns the tip of each member, the furthest first. Times only break ties: a member's clock may be
// wrong, and a member that is cut off goes on saving pieces.
func (f founding) tips() (tips []chainTip) {
	for _, c := range f {
		// Clones of a member can have chains of one number.
		if last := len(tips) - 1; last < 0 || tips[last].Member != c.Member || tips[last].Number == c.Number {
			tips = append(tips, chainTip{chainFiles: c})
		}
		if tip := &tips[len(tips)-1]; tip.current.IsZero() {
			tip.current = c.lastCurrent()
		}
	}
	slices.SortStableFunc(tips, func(a, b chainTip) int {
		return cmp.Or(cmp.Compare(b.progress, a.progress), b.current.Compare(a.current))
	})
	return tips
}

// lastCurrent returns the end of the last piece that is not known to be behind, or the zero time.
func (c *chainFiles) lastCurrent() time.Time {
	if len(c.pieces) == 0 || c.pieces[len(c.pieces)-1].To.Before(c.extent.To) {
		return c.extent.To // of a base whose piece is missing
	}
	for _, p := range slices.Backward(c.pieces) {
		if !p.Behind {
			return p.To
		}
	}
	return time.Time{}
}
