package timeindex

import (
	"errors"
	"math"
)

// maxBatchSteps is how many changes FindInGroups gives up to get out of batches. Those of different groups
// may overlap without end.
const maxBatchSteps = 4096

// ErrOverlap means that each index near a time is inside a batch of some group.
var ErrOverlap = errors.New("batches of several groups overlap at that time; ask for a top-level directory, or for another time")

// FindInGroups is Find for the tree. It returns an index that splits no batch, and at which none of the wanted
// groups has a change after q.At. all has every key group.
func FindInGroups(all, wanted []History, q Query) (uint64, error) {
	for _, h := range all { // a change in any group shows that the quiet groups existed too
		begin, _, err := h.Begin(q)
		if err != nil {
			return 0, err
		}
		if !begin.IsZero() && begin.Before(q.Started) {
			q.Started = begin
		}
	}
	index, limit := uint64(0), uint64(math.MaxUint64)
	unit := "index"
	if len(wanted) > 1 { // the first index of one group says nothing about the others
		unit = ""
	}
	var shortest *RangeError
	for _, h := range wanted {
		last, err := h.Find(q, unit)
		if outside, ok := errors.AsType[*RangeError](err); ok {
			if shortest == nil || outside.begin.After(shortest.begin) {
				shortest = outside
			}
			continue
		} else if err != nil {
			return 0, err
		}
		next, err := h.Read(last+1, h.Last, 1)
		if err != nil {
			return 0, err
		}
		if index = max(index, last); len(next) > 0 {
			limit = min(limit, next[0].Index-1)
		} else {
			limit = min(limit, h.Last) // the group may yet make a change right above it
		}
	}
	if shortest != nil {
		return 0, shortest
	}
	return beforeBatches(wanted, min(index, limit), uint64(len(all)))
}

// beforeBatches lowers index until it is inside no batch. The indexes of a batch are stride apart.
func beforeBatches(groups []History, index, stride uint64) (uint64, error) {
	for i, passed, steps := 0, 0, 0; passed < len(groups); {
		h := groups[i]
		switch next, err := h.Read(max(index+1, h.First), h.Last, 1); {
		case err != nil:
			return 0, err
		case len(next) == 0 || !next[0].Continues || next[0].Index > index+stride:
			i, passed = (i+1)%len(groups), passed+1
		case steps == maxBatchSteps:
			return 0, ErrOverlap
		default:
			index, passed, steps = next[0].Index-stride-1, 0, steps+1
		}
	}
	return index, nil
}
