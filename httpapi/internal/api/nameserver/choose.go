package nameserver

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sort"
)

// choose returns the targets of a response that has room for fit of them. With a limit, which is
// 0 for none, they are drawn by weight.
func choose(all []target, limit, fit int) []target {
	if limit == 0 {
		return sample(all, fit)
	}
	return draw(all, min(limit, fit))
}

// sample returns up to n of all in random order, in a time that depends only on n. If all has more,
// they are consecutive from a random start, so each is as likely as any other.
func sample[T any](all []T, n int) []T {
	if len(all) <= 1 {
		return all
	}
	some := make([]T, min(n, len(all)))
	copied := copy(some, all[rand.IntN(len(all)):]) //nolint:gosec // it only spreads load
	copy(some[copied:], all)
	rand.Shuffle(len(some), func(i, j int) { some[i], some[j] = some[j], some[i] }) //nolint:gosec // the same
	return some
}

// prepareDraw sorts targets, the heaviest first, and sets their start.
func prepareDraw(all []target) {
	slices.SortFunc(all, func(a, b target) int { return cmp.Compare(b.weight, a.weight) })
	for i := 1; i < len(all); i++ {
		all[i].start = all[i-1].start + all[i-1].weight
	}
}

// draw returns up to n of all, which prepareDraw has prepared. Each is drawn from those that are left,
// with a chance in proportion to its weight. Targets of weight 0 only fill what room remains.
// It takes n² steps, and hardly more for a longer list.
func draw(all []target, n int) []target {
	if len(all) <= 1 {
		return all
	}
	n = min(n, len(all))
	some := make([]target, 0, n)
	drawn := make([]int, 0, n) // indexes of all, ascending
	last := &all[len(all)-1]
	for left := last.start + last.weight; left > 0 && len(some) < n; {
		// The weights are stretches of a line. point is on the line without those that are drawn,
		// and is then moved past each of them.
		point, passed := rand.Uint32N(left), 0 //nolint:gosec // it only spreads load
		for ; passed < len(drawn) && all[drawn[passed]].start <= point; passed++ {
			point += all[drawn[passed]].weight
		}
		i := sort.Search(len(all), func(i int) bool { return all[i].start+all[i].weight > point })
		some, drawn, left = append(some, all[i]), slices.Insert(drawn, passed, i), left-all[i].weight
	}
	return append(some, all[len(some):n]...)
}
