package changelist

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// recorded is a history in memory, with the edits of each revision. It counts what is read.
type recorded struct {
	revisions      [][]Edit
	edits, watches int
}

func (r *recorded) replay(first, last uint64, key string, visit Visit) error {
	r.watches++
	for revision := first; revision <= last; revision++ {
		for _, e := range r.revisions[revision] {
			if key != "" && e.Key != key {
				continue
			}
			r.edits++
			if e.New != nil { // a list clears the value
				e.New = new(*e.New)
			}
			if err := visit(revision, e); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *recorded) history(first, last uint64) History {
	return History{
		First: first, Last: last,
		Replay: func(_ context.Context, from uint64, visit Visit) error { return r.replay(from, last, "", visit) },
		ReplayKey: func(_ context.Context, key string, until uint64, visit Visit) error {
			return r.replay(first, until, key, visit)
		},
	}
}

// randomHistory has phases with keys of their own, so that some keys are busy only by their old changes.
func randomHistory(random *rand.Rand) *recorded {
	r := &recorded{revisions: [][]Edit{nil}}
	for range 1 + random.IntN(4) {
		keys, width, sparseness := 1<<random.IntN(10), 1+random.IntN(3), 1<<random.IntN(5)
		for range random.IntN(1500) {
			var edits []Edit
			for i := 0; i < width && random.IntN(sparseness) == 0; i++ {
				e := Edit{Key: fmt.Sprint(random.IntN(keys)), New: &State{Value: "v", Expires: random.IntN(8) == 0}}
				if !slices.ContainsFunc(edits, func(other Edit) bool { return other.Key == e.Key }) {
					edits = append(edits, e)
				}
			}
			r.revisions = append(r.revisions, edits)
		}
	}
	return r
}

func TestFillGivesTheRowsOfAWholeReplay(t *testing.T) {
	shortcuts := 0
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := randomHistory(random)
		first, last := 1+random.Uint64N(100), uint64(len(r.revisions)-1)
		query := Query{Limit: []int{0, 1, 4, 5, 6, 10, 30, math.MaxInt}[random.IntN(8)], All: random.IntN(6) == 0}
		if random.IntN(2) == 0 {
			query.Before = last + 1
		}
		whole := Revisions{Root: fmt.Sprint(random.IntN(4)), Query: query, Values: seed%2 == 0}
		filled := whole
		_ = r.replay(first, last, "", func(revision uint64, e Edit) error {
			whole.Add(revision, e)
			return nil
		})
		all := r.edits
		if err := filled.Fill(t.Context(), r.history(first, last)); err != nil {
			t.Fatal(err)
		}
		if r.edits-all < all {
			shortcuts++
		}
		if got, want := filled.Page(), whole.Page(); !reflect.DeepEqual(got.Rows, want.Rows) || got.Next != want.Next {
			t.Fatalf("seed %d, %+v:\ngot  %+v\nwant %+v", seed, query, got, want)
		}
	}
	if shortcuts < 100 {
		t.Errorf("only %d pages came from a window", shortcuts)
	}
}

// historyOf returns revisions that each add a key, which have so many different names.
func historyOf(revisions, names int) *recorded {
	r := &recorded{revisions: make([][]Edit, revisions+1)}
	for i := range r.revisions {
		r.revisions[i] = []Edit{{Key: fmt.Sprint(i % names), New: &State{}}}
	}
	return r
}

func TestFillReadsLittleOfALongHistory(t *testing.T) {
	const revisions = 20_000
	for _, c := range []struct {
		name           string
		names          int
		list           Revisions
		edits, watches int // at most
	}{
		{"one row", revisions, Revisions{Query: Query{Limit: 1}}, 8, 1},
		{"a page", revisions, Revisions{Query: Query{Limit: 50}}, 255, 52},
		{"a page with busy keys", 10, Revisions{Query: Query{Limit: 50, All: true}}, 204, 1},
		{"a page that memory ends", revisions, Revisions{Query: Query{Limit: 50}, MaxBytes: 20 * editBytes}, 255, 22},
		{"only busy keys", 300, Revisions{Query: Query{Limit: 50}}, revisions * 17 / 10, 210},
	} {
		r := historyOf(revisions, c.names)
		if err := c.list.Fill(t.Context(), r.history(1, revisions)); err != nil || r.edits > c.edits || r.watches > c.watches {
			t.Errorf("%s: %d edits in %d watches, %v", c.name, r.edits, r.watches, err)
		}
	}
}

func TestFillFailsIfAKeyCannotBeCounted(t *testing.T) {
	compacted := errors.New("compacted")
	h := historyOf(1000, 1000).history(1, 1000)
	h.ReplayKey = func(context.Context, string, uint64, Visit) error { return compacted }
	list := Revisions{Query: Query{Limit: 10}}
	if err := list.Fill(t.Context(), h); !errors.Is(err, compacted) {
		t.Errorf("got %v", err)
	}
}

// The root keeps the newest row of a key, so that key is counted for an older row, but with all its changes.
func TestFillCountsAKeyUpToItsNewestChange(t *testing.T) {
	const last = 1000
	r := historyOf(last, last)
	busy := Edit{Key: "busy", New: &State{}}
	for i := range BusyChanges - 1 {
		r.revisions[1+i] = []Edit{busy}
	}
	r.revisions[last-1] = []Edit{busy}
	r.revisions[last] = []Edit{busy, {Key: "root", New: &State{}}}
	list := Revisions{Root: "root", Query: Query{Limit: 2, Before: last + 1}}
	if err := list.Fill(t.Context(), r.history(1, last)); err != nil {
		t.Fatal(err)
	}
	if rows := list.Page().Rows; len(rows) != 2 || rows[1].Index != last-2 {
		t.Errorf("the rows are %+v", rows)
	}
}
