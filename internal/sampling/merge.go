package sampling

import (
	"cmp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/usage"
)

const (
	// MaxRows is the most rows that a Report can be asked for.
	MaxRows = 400

	// maxLevels is the depth of the longest prefix under which keys are merged.
	maxLevels = 5
)

// rest is the Source of the row that takes all other light rows.
var rest = Source{User: Several, Address: Several, Operation: Several}

// Order keeps only the fields that make a row heavy.
type Order func(Counts) Counts

// Orders has the values of the parameter sort.
var Orders = map[string]Order{
	"share":    byShare,
	"requests": func(c Counts) Counts { return Counts{Requests: c.Requests} },
	"bytes":    func(c Counts) Counts { return Counts{Bytes: c.Bytes} },
	"time":     func(c Counts) Counts { return Counts{Seconds: c.Seconds} },
	"watches":  func(c Counts) Counts { return Counts{Watches: c.Watches} },
}

func byShare(c Counts) Counts { return c }

// Merge returns at most limit rows with the same total, the heaviest first. limit must be positive.
func Merge(rows []Row, limit int, by Order) []Row {
	total := Total(rows)
	total = cmp.Or(by(total), total) // an empty column orders nothing
	merged := rowsOf(sumBy(rows, func(s Source) Source { return s }))
	for threshold := 0.5 / float64(limit); len(merged) > limit && threshold <= 0.5; threshold *= 2 {
		merged = heavyRows(slices.Clone(rows), total, threshold)
	}
	heavier := func(a, b Row) int {
		return cmp.Or(cmp.Compare(b.share(total), a.share(total)), strings.Compare(a.Prefix, b.Prefix),
			strings.Compare(a.Operation, b.Operation), strings.Compare(a.User, b.User), strings.Compare(a.Address, b.Address))
	}
	if slices.SortFunc(merged, heavier); len(merged) > limit { // each column can have heavy rows of its own
		for i := limit - 1; i < len(merged); i++ {
			merged[i].Source = rest
		}
		return Merge(merged, limit, by)
	}
	return merged
}

// heavyRows finds the hierarchical heavy hitters: it groups the rows ever more coarsely, and takes out each group as
// soon as its share of a total reaches threshold. So one busy key keeps its name, a client of a million keys
// shows under their directory, and so do a thousand clients of one directory. It modifies light.
func heavyRows(light []Row, total Counts, threshold float64) []Row {
	heavy := map[Source]Counts{}
	take := func(group func(Source) Source) {
		sums := sumBy(light, group)
		light = slices.DeleteFunc(light, func(r Row) bool {
			s := group(r.Source)
			if sums[s].share(total) < threshold {
				return false
			}
			heavy[s] = heavy[s].plus(r.Counts)
			return true
		})
	}
	for _, anonymous := range []Source{{}, {Address: Several}, {Address: Several, User: Several}} {
		for levels := maxLevels + 1; levels >= 0; levels-- {
			take(func(s Source) Source {
				s.Address, s.User = cmp.Or(anonymous.Address, s.Address), cmp.Or(anonymous.User, s.User)
				if levels <= maxLevels {
					s.Prefix = usage.Cut(s.Prefix, "/", levels)
				}
				return s
			})
		}
	}
	if len(light) > 0 {
		heavy[rest] = heavy[rest].plus(Total(light))
	}
	return rowsOf(heavy)
}

func sumBy(rows []Row, group func(Source) Source) map[Source]Counts {
	sums := make(map[Source]Counts, len(rows))
	for _, r := range rows {
		s := group(r.Source)
		sums[s] = sums[s].plus(r.Counts)
	}
	return sums
}

func rowsOf(sums map[Source]Counts) []Row {
	rows := make([]Row, 0, len(sums))
	for s, c := range sums {
		rows = append(rows, Row{s, c})
	}
	return rows
}
