package archive

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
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

// listedPiece is the Name of a piece without its chain, in a third of the memory and without pointers.
type listedPiece struct {
	seq, progress      uint64
	fromMilli, toMilli int64
	behind, encrypted  bool
}

func (p listedPiece) from() time.Time { return time.UnixMilli(p.fromMilli).UTC() }
func (p listedPiece) to() time.Time   { return time.UnixMilli(p.toMilli).UTC() }

// chainFiles is the listing of one chain. It has at least one file.
type chainFiles struct {
	Chain
	bases    []Name        // by Seq
	pieces   []listedPiece // likewise
	unlisted []string      // the folders before pieces, sorted
	extent   Span          // of all listed files, usable or not
	progress uint64        // the highest of those files
	history  int           // from 1 if the founding was set back, or else 0

	badBases, badPieces map[uint64]error // the files that a replay has found unusable, by Seq
}

func (c *chainFiles) nameOf(p listedPiece) Name {
	return Name{Chain: c.Chain, Seq: p.seq, From: p.from(), To: p.to(), Progress: p.progress, Behind: p.behind, Encrypted: p.encrypted}
}

// summarize sets c.extent and c.progress. Neither time nor progress decreases within a chain.
func (c *chainFiles) summarize() {
	files := slices.Clone(c.bases)
	if len(c.pieces) > 0 {
		files = append(files, c.nameOf(c.pieces[0]), c.nameOf(c.pieces[len(c.pieces)-1]))
	}
	for i, n := range files {
		if i == 0 || n.From.Before(c.extent.From) {
			c.extent.From = n.From
		}
		c.extent.To, c.progress = laterOf(c.extent.To, n.To), max(c.progress, n.Progress)
	}
}

// replayRun is a base and the pieces that can be replayed on it, as far as is known.
type replayRun struct {
	chain  *chainFiles
	base   Name
	pieces []listedPiece
	fault  error // why the run ends before its chain, or nil
}

// runs returns a run for each base whose pieces are listed, the newest first.
func (c *chainFiles) runs() (runs []replayRun) {
	for _, base := range slices.Backward(c.bases) {
		if c.isListedFrom(base) {
			runs = append(runs, c.runFrom(base))
		}
	}
	return runs
}

func (c *chainFiles) runFrom(base Name) replayRun {
	run := replayRun{chain: c, base: base, fault: c.badBases[base.Seq]}
	if run.fault != nil {
		return run
	}
	rest := c.pieces[sort.Search(len(c.pieces), func(i int) bool { return c.pieces[i].seq >= base.Seq }):]
	whole := sort.Search(len(rest), func(i int) bool { return rest[i].seq != base.Seq+uint64(i) })
	end := base.Seq + uint64(whole)
	if whole < len(rest) || end <= c.bases[len(c.bases)-1].Seq { // a base is saved after its piece
		run.fault = fmt.Errorf("%s-*.piece: %w", c.piecePrefix(end), errMissing)
	}
	for seq, err := range c.badPieces {
		if base.Seq <= seq && seq < end {
			end, run.fault = seq, err
		}
	}
	run.pieces = rest[:end-base.Seq]
	return run
}

// upTo returns the first piece, and all others with records up to t.
func (run replayRun) upTo(t time.Time) []listedPiece {
	return run.pieces[:sort.Search(len(run.pieces), func(i int) bool { return i > 0 && !run.pieces[i].from().Before(t) })]
}

// reaches reports whether the run has all records of its chain up to t, and its base no later ones.
func (run replayRun) reaches(t time.Time) bool {
	return len(run.pieces) > 0 && Span{run.base.To, run.pieces[len(run.pieces)-1].to()}.has(t)
}

// spans returns the moments at which the run shows the state of the cluster.
func (run replayRun) spans() (spans []Span) {
	from := run.base.To
	for i, p := range run.pieces {
		if p.behind {
			from = p.to()
		} else if i+1 == len(run.pieces) || run.pieces[i+1].behind {
			spans = append(spans, Span{from, p.to()})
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

// chainTip is the furthest chain of a member, and the last moment at which the member was not behind.
type chainTip struct {
	*chainFiles
	current time.Time
}

// tips returns the tip of each member, the furthest first. Times only break ties: a member's clock may be
// wrong, and a member that is cut off goes on saving pieces.
func (f founding) tips() (tips []chainTip) {
	for _, c := range f {
		if last := len(tips) - 1; last < 0 || tips[last].Member != c.Member {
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
	if len(c.pieces) == 0 || c.pieces[len(c.pieces)-1].to().Before(c.extent.To) {
		return c.extent.To // of a base whose piece is missing
	}
	for _, p := range slices.Backward(c.pieces) {
		if !p.behind {
			return p.to()
		}
	}
	return time.Time{}
}
