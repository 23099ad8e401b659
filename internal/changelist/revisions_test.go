package changelist

import (
	"fmt"
	"testing"
)

func TestBoundedPagesListEachRevisionOnce(t *testing.T) {
	const huge = 40
	want := uint64(100)
	for before := want + 1; before != 0; {
		list := Revisions{Query: Query{Before: before, Limit: 7, All: true}, MaxBytes: 20 * editBytes}
		for revision := uint64(1); revision < before; revision++ {
			keys := 1 + revision%5
			if revision == huge {
				keys = 1000
			}
			for key := range keys {
				list.Add(revision, Edit{Key: fmt.Sprint(key), New: &State{}})
			}
		}
		page := list.Page()
		for _, row := range page.Rows {
			if row.Index != want || row.Incomplete != (want == huge) || len(row.Edits) > 21 {
				t.Fatalf("got revision %d with %d keys, incomplete %v; want revision %d", row.Index, len(row.Edits), row.Incomplete, want)
			}
			want--
		}
		before = page.Next
	}
	if want != 0 {
		t.Errorf("the pages end before revision %d", want)
	}
}
