package flat

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"
)

// Watchers of different prefixes, all of which change all the time, share one pass over the history.
func TestResumingWatchersReadOnlyTheirChanges(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	const prefixes, revisions = 200, 3000
	r := newSmall(t)
	for i := range revisions {
		r.put(fmt.Sprintf("/%03d/%d", i%prefixes, i/prefixes%3), "v", 0)
	}
	r.restart()
	resumeAll := func() (examined int) {
		for i := range prefixes {
			p := eventPage{}
			r.ok(r.viewHistory(&p.view))
			next := must(p.read(EventQuery{Key: fmt.Appendf(nil, "/%03d/", i), RangeEnd: fmt.Appendf(nil, "/%03d0", i), From: 2, PrevKV: true}))
			p.Release()
			if next != revisions+2 || len(p.events) != revisions/prefixes {
				t.Fatalf("prefix %d has %d events before revision %d", i, len(p.events), next)
			}
			examined += p.examined
		}
		return examined
	}
	for _, when := range []string{"after a restart", "after a garbage collection"} {
		if examined, most := resumeAll(), 3*revisions+2*prefixes*coverPrefixes; examined > most {
			t.Errorf("%s the watchers have examined %d changes, want at most %d", when, examined, most)
		}
		runtime.GC()
		for _, b := range r.events.blocks {
			if b.changes.Value() != nil {
				t.Errorf("the changes from revision %d on stay in memory", b.first)
			}
		}
	}
}
