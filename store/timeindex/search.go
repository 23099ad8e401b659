package timeindex

import "slices"

// A range with more than exactStamps changes is divided into cells, and narrowed to the margin around the
// best cell. So each round reads about 3,000 stamps, and leaves an eighth of the range.
const (
	exactStamps = 2048
	cells       = 128
	cellStamps  = 8 // several in a row, because members may take turns
	marginCells = 8
)

// Search returns the index of the last change up to q.At, or h.First-1 if there is none.
// A binary search would not do: a single wrong time can send it into the wrong half.
func (h History) Search(q Query) (uint64, error) {
	for from, to := h.First, h.Last; ; {
		stamps, err := h.Read(from, to, exactStamps+1)
		exact, width := len(stamps) <= exactStamps, (to-from)/cells+1
		if !exact && err == nil {
			stamps, err = h.sample(from, to, width)
		}
		if err != nil {
			return 0, err
		}
		index := from - 1
		if n := cut(stamps, q.At.UnixMilli(), q.Now.UnixMilli()); n > 0 {
			index = stamps[n-1].Index
		}
		if exact {
			return index, nil
		}
		margin := marginCells * width
		from, to = max(from, index-min(index, margin)), min(to, index+margin)
	}
}

// sample returns the first stamps of each cell.
func (h History) sample(from, to, width uint64) (stamps []Stamp, _ error) {
	for ; from <= to; from += width {
		cell, err := h.Read(from, min(to, from+width-1), cellStamps)
		if err != nil {
			return nil, err
		}
		stamps = append(stamps, cell...)
	}
	return stamps, nil
}

// cut returns how many of the stamps count as made up to the time at. It is the cut with the fewest votes
// against it. Of equal cuts it is the earliest, because whoever goes back wants to leave a change out.
func cut(stamps []Stamp, at, now int64) (n int) {
	sum, best := 0, 0
	for i, vote := range votes(stamps, at, now) {
		s := stamps[i]
		follows := n == i && s.Time != 0 && s.Time <= at // an expiry, or the rest of a batch
		if sum += vote; sum > best || follows {
			n, best = i+1, sum
		}
	}
	return n
}

// A stamp is suspect if it is out of order even among the stamps on its own side of the time, or is in the future.
const (
	fullVote    = 4
	suspectVote = 1
)

// votes returns a positive weight for each stamp up to the time at, and a negative weight for each later stamp.
// A batch votes once, and an expiry does not vote.
func votes(stamps []Stamp, at, now int64) []int {
	abstains := func(i int) bool {
		s := stamps[i]
		return s.Time == 0 || s.Expiry || s.Continues && i > 0 && stamps[i-1].Time == s.Time
	}
	weights, latest, earliest := make([]int, len(stamps)), int64(0), now
	for i, s := range stamps {
		switch {
		case abstains(i) || s.Time > at:
		case s.Time < latest:
			weights[i] = suspectVote
		default:
			weights[i], latest = fullVote, s.Time
		}
	}
	for i, s := range slices.Backward(stamps) {
		switch {
		case abstains(i) || s.Time <= at:
		case s.Time > earliest:
			weights[i] = -suspectVote
		default:
			weights[i], earliest = -fullVote, s.Time
		}
	}
	return weights
}
