package flat

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/witan-kv/witan/store/internal/wire"
)

// deletedSpan says that no key of a span was deleted after a revision. If the span is a single key, that key
// was deleted at exactly this revision.
type deletedSpan struct {
	span
	revision int64
}

// deletionKeyBytes is the longest bound of a deletedSpan. A longer key stands for all that begin like it.
const deletionKeyBytes = 128

func deletionOf(key string, revision int64) deletedSpan {
	if len(key) <= deletionKeyBytes {
		return deletedSpan{spanOf(asBytes(key), nil), revision}
	}
	prefix := recordSpace + key[:deletionKeyBytes]
	return deletedSpan{span{prefix, pastPrefix(prefix)}, revision}
}

func (d *deletedSpan) absorb(next deletedSpan) {
	d.to, d.revision = max(d.to, next.to), max(d.revision, next.revision)
}

// summarize returns ascending, disjoint spans that cover the given ones in about maxBytes. It reuses
// their array. Of the gaps between them it keeps the widest, so it joins the keys of one directory before
// it joins two directories.
func summarize(list []deletedSpan, maxBytes int) []deletedSpan {
	slices.SortFunc(list, func(a, b deletedSpan) int { return strings.Compare(a.from, b.from) })
	list = join(list, func(last, next *deletedSpan) bool { return next.from < last.to })
	if len(list) < 2 {
		return list
	}
	type gap struct {
		span
		shared, step int // the bytes that its bounds have in common, and the difference of the next
	}
	gaps := make([]gap, len(list)-1)
	for i := range gaps {
		g := gap{span: span{list[i].to, list[i+1].from}}
		for g.shared < len(g.from) && g.from[g.shared] == g.to[g.shared] { // to is not below from
			g.shared++
		}
		if g.shared < len(g.from) {
			g.step = int(g.to[g.shared] - g.from[g.shared])
		}
		gaps[i] = g
	}
	slices.SortStableFunc(gaps, func(a, b gap) int { return cmp.Or(a.shared-b.shared, b.step-a.step) })
	const overhead = 8 // of a deletion beside its bounds
	maxBytes -= len(list[0].from) + len(list[len(list)-1].to) + overhead
	kept := map[string]bool{}
	for _, g := range gaps {
		if maxBytes -= len(g.from) + len(g.to) + overhead; maxBytes < 0 {
			break
		}
		kept[g.to] = true
	}
	return join(list, func(_, next *deletedSpan) bool { return !kept[next.from] })
}

// join merges each span for which together is true into the one before it.
func join(list []deletedSpan, together func(last, next *deletedSpan) bool) []deletedSpan {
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

// deletionCover is the encoded result of summarize: from, to and revision of each span.
type deletionCover string

func encodeDeletions(list []deletedSpan) deletionCover {
	var b []byte
	for _, d := range list {
		b = binary.AppendVarint(wire.AppendText(wire.AppendText(b, d.from), d.to), d.revision)
	}
	return deletionCover(b)
}

// decode returns the deletions, and false if c is malformed.
func (c deletionCover) decode() (list []deletedSpan, ok bool) {
	for in := wire.NewReader(string(c)); in.Rest() != ""; {
		d := deletedSpan{span{in.Text(), in.Text()}, in.Varint()}
		if in.Err() != nil || d.from < recordSpace || d.from >= d.to || d.to > recordEnd {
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
