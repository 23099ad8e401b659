package workload

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/torture/harness"
)

// TestPollerKeepsChanges checks that a repeated list is stored once for each process.
func TestPollerKeepsChanges(t *testing.T) {
	list := `{"members":[{"id":"b"},{"id":"a"}]}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, list) }))
	defer server.Close()
	run := harness.NewRun("x", harness.Config{}, io.Discard)
	run.Endpoints = &harness.Endpoints{}
	run.Endpoints.Add(server.URL)
	p := &MemberPoller{driver: NewDriver(run), starts: map[int]int{}, last: map[string]int{}}
	pollUntil := func(answers int) { // a single poll may time out on a busy machine
		poll.Until(t, "the member has answered", func() bool {
			p.poll(t.Context(), 0)
			return p.asked >= answers
		})
	}
	pollUntil(3)
	p.Restarted(0)
	pollUntil(4)
	views, asked := p.Views()
	if asked != 4 || len(views) != 2 || views[0].Process != "m0#0" || views[1].Process != "m0#1" || fmt.Sprint(views[0].IDs) != "[a b]" {
		t.Errorf("asked %d times, seen %v", asked, views)
	}
}
