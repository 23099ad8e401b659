package v3rest_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// A short page comes from a window at the end of the history. It must know of a key that is busy only by its earlier
// changes, whose version says nothing of them.
func testChangesOfAWindow(t *testing.T, node *cluster.Node) {
	address, space := apitest.Serve(t, node, httpapi.Config{}), apitest.AwaitV3(t, node)
	put := func(key string) int64 {
		r, err := space.Put(t.Context(), &pb.PutRequest{Key: []byte(key)})
		if err != nil {
			t.Fatal(err)
		}
		return r.Header.Revision
	}
	for range 25 {
		put("/app/flaps")
		if _, err := space.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte("/app/flaps")}, nil); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 100 {
		put(fmt.Sprint("/app/", i))
	}
	flap := put("/app/flaps") // its 51st change
	put("/app-old")
	last := put("/app")

	expect := func(query string, next int64, busy []string, indexes ...int64) {
		t.Helper()
		_, body := apitest.Expect(t, address, fmt.Sprintf("GET /v3/changes?key=/app&limit=2&after=%d%s", last+1, query), "", 200, "")
		var page struct {
			Changes []struct{ Index int64 }
			Next    int64
			Busy    []string
		}
		err := json.Unmarshal([]byte(body), &page)
		var got []int64
		for _, c := range page.Changes {
			got = append(got, c.Index)
		}
		if err != nil || !slices.Equal(got, indexes) || page.Next != next || !slices.Equal(page.Busy, busy) {
			t.Errorf("%s: %v in %s", query, err, body)
		}
	}
	expect("", flap-1, []string{"/app/flaps"}, last, flap-1)
	expect("&all=true", flap, nil, last, flap)
	if _, err := space.Compact(t.Context(), &pb.CompactionRequest{Revision: 2}); err != nil { // its first change
		t.Fatal(err)
	}
	expect("", flap, nil, last, flap)
}
