package flat

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/store/internal/wire"
)

// deletedRange says that no key of a range was deleted after a revision. If the range is a single key, that key
// was deleted at exactly this revision.
type deletedRange struct {
	keyrange.Range
	revision int64
}

// deletionKeyBytes is the longest bound of a deletedRange. A longer key stands for all that begin like it.
const deletionKeyBytes = 128

func deletionOf(key string, revision int64) deletedRange {
	if len(key) <= deletionKeyBytes {
		return deletedRange{recordsOf(asBytes(key), nil), revision}
	}
	return deletedRange{keyrange.Prefix(recordSpace + key[:deletionKeyBytes]), revision}
}

func (d *deletedRange) absorb(next deletedRange) {
	d.End, d.revision = max(d.End, next.End), max(d.revision, next.revision)
}

// summarize returns ascending, disjoint ranges that cover the given ones in about maxBytes. It reuses
// their array. Of the gaps between them it keeps the widest, so it joins the keys of one directory before
// it joins two directories.
func summarize(list []deletedRange, maxBytes int) []deletedRange {
	slices.SortFunc(list, func(a, b deletedRange) int { return strings.Compare(a.Start, b.Start) })
	list = join(list, func(last, next *deletedRange) bool { return next.Start < last.End })
	if len(list) < 2 {
		return list
	}
	type gap struct {
		keyrange.Range
		shared, step int // the bytes that its bounds have in common, and the difference of the next
	}
	gaps := make([]gap, len(list)-1)
	for i := range gaps {
		g := gap{Range: keyrange.Range{Start: list[i].End, End: list[i+1].Start}}
		for g.shared < len(g.Start) && g.Start[g.shared] == g.End[g.shared] { // End is not below Start
			g.shared++
		}
		if g.shared < len(g.Start) {
			g.step = int(g.End[g.shared] - g.Start[g.shared])
		}
		gaps[i] = g
	}
	slices.SortStableFunc(gaps, func(a, b gap) int { return cmp.Or(a.shared-b.shared, b.step-a.step) })
	const overhead = 8 // of a deletion beside its bounds
	maxBytes -= len(list[0].Start) + len(list[len(list)-1].End) + overhead
	kept := map[string]bool{}
	for _, g := range gaps {
		if maxBytes -= len(g.Start) + len(g.End) + overhead; maxBytes < 0 {
			break
		}
		kept[g.End] = true
	}
	return join(list, func(_, next *deletedRange) bool { return !kept[next.Start] })
}

// join merges each range for which together is true into the one before it.
func join(list []deletedRange, together func(last, next *deletedRange) bool) []deletedRange {
	joined := list[:min(len(list), 1)]
	for i := 1; i < len(list); i++ {
		if last := &joined[len(joined)-1]; together(last, &list[i]) {
			last.absorb(list[i])
		} else {
			joined = append(joined, list[i])
		}
	}
	return joined
}

// deletionCover is the encoded result of summarize: start, end and revision of each range.
type deletionCover string

func encodeDeletions(list []deletedRange) deletionCover {
	var b []byte
	for _, d := range list {
		b = binary.AppendVarint(wire.AppendText(wire.AppendText(b, d.Start), d.End), d.revision)
	}
	return deletionCover(b)
}

// decode returns the deletions, and false if c is malformed.
func (c deletionCover) decode() (list []deletedRange, ok bool) {
	for in := wire.NewReader(string(c)); in.Rest() != ""; {
		d := deletedRange{keyrange.Range{Start: in.Text(), End: in.Text()}, in.Varint()}
		if in.Err() != nil || d.Start < recordSpace || d.Start >= d.End || d.End > recordEnd {
			return nil, false
		}
		list = append(list, d)
	}
	return list, true
}

// readDeletions reads a cover, and makes in fail if it is malformed. The result shares no memory with in.
func readDeletions(in *wire.Reader) deletionCover {
	c := deletionCover(strings.Clone(in.Text()))
	if _, ok := c.decode(); !ok {
		in.Fail()
	}
	return c
}
