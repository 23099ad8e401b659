//go:build e2e && linux

package clienttest

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// The member is down when the jobs end. New jobs and messages fail at once, because their caller can try again.
func TestE2EFinishOutlastsARestart(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	type held struct{ finished, retried, worker call }
	var all []held
	for _, p := range s.connectAll() {
		for _, value := range []string{"finished", "retried", "handled"} {
			p.do("push", args{"name": p.name, "value": value}).ok()
		}
		all = append(all, held{
			finished: p.do("claim", args{"name": p.name, "ttl": 600}).want("finished"),
			retried:  p.do("claim", args{"name": p.name, "ttl": 600}).want("retried"),
			worker:   p.do("work", args{"name": p.name, "ttl": 600, "stoppable": true, "hold": true}).want("handled 1"),
		})
	}
	must(t, s.last().Kill())
	var endings []call
	for _, jobs := range all {
		p := jobs.worker.p
		p.do("get", args{"key": "/k"}).fails("Unavailable") // no idle connection is left, so no outcome will be unknown
		p.do("stop", jobs.worker.of()).ok()
		p.do("proceed", jobs.worker.of()).ok()
		endings = append(endings, p.do("finish", jobs.finished.of()), p.do("retry", args{"of": jobs.retried.ID, "delay": 0}), jobs.worker)
		p.do("push", args{"name": p.name, "value": "new"}).fails("Unavailable")
		p.do("publish", args{"name": p.name, "value": "new"}).fails("Unavailable")
	}
	must(t, s.last().Start())
	for _, ending := range endings {
		ending.want(nil)
	}
	for _, jobs := range all {
		s.wantJobs(t, jobs.worker.p.name, 1, 0)
	}
}

func TestE2EFinishGivesUp(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		var endings atomic.Int64 // of the job that is finished last
		declining := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodDelete && r.URL.Query().Has("fail") {
				endings.Add(1)
			}
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusServiceUnavailable)
		}))
		t.Cleanup(declining.Close)
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		p.do("push", args{"name": p.name, "value": "long"}).ok()
		p.do("push", args{"name": p.name, "value": "short"}).ok()
		long := p.do("claim", args{"name": p.name, "ttl": 600}).ok()
		short := p.do("claim", args{"name": p.name, "ttl": 5}).ok()
		front.point(t, declining.URL)

		// The last try may be cut short by the deadline.
		if line, _ := p.do("finish", short.of()).Next(poll.Limit); line.Error != "Unavailable" && line.Error != "OutcomeUnknown" {
			t.Fatalf("finish has ended with %+v", line)
		}

		failing := p.do("fail", args{"of": long.ID, "reason": "unreadable"})
		poll.Until(t, "fail is repeated", func() bool { return endings.Load() >= 2 })
		p.do("close", nil).ok()
		if line, _ := failing.Next(poll.Limit); line.Error == "" {
			t.Fatalf("after close, fail has ended with %+v", line)
		}
	})
}
