package undoapi

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/changelist"
)

func TestLargePageFitsItsFirstBuffer(t *testing.T) {
	row := changelist.Row{Index: 7, User: `"keys":null`}
	for range 1000 {
		row.Edits = append(row.Edits, changelist.Edit{Key: "/k", Old: &changelist.State{Value: strings.Repeat("v", 1000)}})
	}
	page := &changelist.Page{Rows: []changelist.Row{row, {Index: 6}, row}, Busy: []string{row.User}}
	for _, f := range []Format{{}, {Values: true}, {Values: true, base64: true}} {
		body, err := f.Page(page)
		if err != nil || cap(body) > len(body)+200<<10 || cap(body) < f.editsBytes(page) || len(body) > f.editsBytes(page) {
			t.Fatalf("%+v: %d bytes in a buffer of %d (%v)", f, len(body), cap(body), err)
		}
		var got changePage
		if err := json.Unmarshal(body, &got); err != nil {
			t.Fatal(err)
		}
		for i, want := range page.Rows {
			if r := got.Changes[i]; r.User != want.User || len(r.Keys) != len(want.Edits) {
				t.Errorf("%+v: row %d has the user %q and %d keys", f, i, r.User, len(r.Keys))
			}
		}
	}
}
