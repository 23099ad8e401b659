//go:build e2e && linux

package clienttest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// wantJobs checks how many jobs a queue has in each state, and that none has failed.
func (s *site) wantJobs(t *testing.T, queue string, ready, claimed int) {
	t.Helper()
	jobs := s.request(t, "GET", "/v2/queues/"+queue+"/jobs", "")
	isRight := strings.Count(jobs, `"state":"ready"`) == ready && strings.Count(jobs, `"state":"claimed"`) == claimed
	if !isRight || strings.Count(jobs, `"state"`) != ready+claimed {
		t.Fatalf("want %d ready and %d claimed jobs: %s", ready, claimed, jobs)
	}
	wantText(t, s.request(t, "GET", "/v2/queues/"+queue+"/failed", ""), `"jobs":[]`)
}

func wantNoReports(t *testing.T, p *program) {
	t.Helper()
	if reports := p.reportsUntilExit(); len(reports) > 0 {
		t.Errorf("%s has reported %q", p.name, reports)
	}
}

// The job runs for longer than its TTL after the stop, so its lease must still be renewed.
func TestE2EStopLetsTheRunningJobFinish(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		p := connect(t, l, s.urls()...)
		p.do("push", args{"name": p.name, "value": "first"}).ok()
		p.do("push", args{"name": p.name, "value": "second"}).ok()
		worker := p.do("work", args{"name": p.name, "ttl": 5, "stoppable": true, "hold": true}).want("first 1")
		p.do("stop", worker.of()).ok()
		s.outlast(t, 5)
		worker.pending()
		s.wantJobs(t, p.name, 1, 1)
		p.do("proceed", worker.of()).ok()
		worker.want(nil)
		s.wantJobs(t, p.name, 1, 0)

		// The second job has all its attempts, and a worker with nothing to do stops too.
		worker = p.do("work", args{"name": p.name, "stoppable": true}).want("second 1")
		s.await(t, "/v2/queues/"+p.name+"/jobs", `"jobs":[]`)
		p.do("stop", worker.of()).ok()
		worker.want(nil)
		p.do("work", args{"name": p.name, "stoppable": true, "timeout": 1.5}).fails("WaitTimeout")
	})
}

// stopDuringGrant starts a worker, and stops it with a command while the grant of a job is on its way.
func (s *site) stopDuringGrant(t *testing.T, p *program, front *proxy, options args, command string, isLost bool) call {
	t.Helper()
	granted := make(chan struct{})
	stopped := make(chan struct{})
	defer close(stopped)
	front.catch("POST", "/claims", func(*http.Response) bool {
		close(granted)
		<-stopped
		return !isLost
	})
	worker := p.do("work", merged(options, args{"stoppable": true}))
	await(t, granted)
	p.do(command, worker.of()).ok()
	s.outlast(t, 1) // more than 5 % of a short TTL, so that the grant must be confirmed
	return worker
}

// The job has only one attempt, and must still have it after each stop.
func TestE2EStopHandsBackAJobThatIsGranted(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		p.do("push", args{"name": p.name, "value": "job"}).ok()
		options := args{"name": p.name, "max_tries": 1, "ttl": 19}
		for _, isLost := range []bool{false, true} {
			s.stopDuringGrant(t, p, front, options, "stop", isLost).want(nil)
			s.wantJobs(t, p.name, 1, 0)
		}
		if p.name == "java" {
			s.stopDuringGrant(t, p, front, options, "interrupt", false).fails("WaitInterrupted")
		}
		p.do("work", options).want("job 1")
	})
}

// The member has granted the lease, but its response never arrives.
func TestE2ECancelledWaitHoldsNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		cancel := map[string]struct{ command, kind string }{
			"python": {"stop", "Stopped"}, "node": {"abort", "Other"}, "java": {"interrupt", "WaitInterrupted"},
		}[l.Library]
		waits := []struct{ op, path, free string }{
			{"lock", "/v2/locks/" + p.name, `"holderCount":0`},
			{"campaign", "/v2/elections/" + p.name, `"leader":null`},
			{"claim", "/v2/queues/" + p.name, `"ready":1,"claimed":0`},
		}
		start := func(op, path string) call {
			granted, _ := front.delay("POST", path)
			wait := p.do(op, args{"name": p.name, "value": "v", "ttl": 600, "max_tries": 1, "stoppable": true})
			await(t, granted)
			return wait
		}
		p.do("push", args{"name": p.name, "value": "job"}).ok()
		for _, w := range waits {
			wait := start(w.op, w.path)
			p.do(cancel.command, wait.of()).ok()
			wait.fails(cancel.kind)
			s.await(t, w.path, w.free)
		}

		// The program may exit as soon as close has returned.
		for _, w := range waits {
			start(w.op, w.path)
		}
		p.do("close", nil).ok()
		for _, w := range waits {
			wantText(t, s.request(t, "GET", w.path, ""), w.free)
		}
		wantText(t, s.request(t, "GET", "/v2/queues/"+p.name+"/jobs", ""), `"tries":0`)
		wantNoReports(t, p)
	})
}

func TestE2EStopDuringAnOutage(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	var workers []call
	for _, p := range s.connectAll() {
		p.do("push", args{"name": p.name, "value": "job"}).ok()
		workers = append(workers, p.do("work", args{"name": p.name, "stoppable": true}).want("job 1"))
		s.await(t, "/v2/queues/"+p.name+"/jobs", `"jobs":[]`)
	}
	must(t, s.last().Kill())
	for _, worker := range workers {
		worker.p.reported("Unavailable")
		worker.p.do("stop", worker.of()).ok()
	}
	for _, worker := range workers {
		worker.want(nil)
	}
}

func TestE2ECloseReportsLeasesInUse(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		p := connect(t, l, s.urls()...)
		named := func(use string) string { return p.name + "-" + use }
		for _, queue := range []string{"claimed", "running", "settled"} {
			p.do("push", args{"name": named(queue), "value": "job"}).ok()
		}
		left := p.do("with_lock", args{"name": named("left")}).want("holding")
		p.do("proceed", left.of()).ok()
		left.want(nil)
		p.do("lock", args{"name": named("plain"), "ttl": 600}).ok()
		p.do("claim", args{"name": named("claimed"), "ttl": 600}).ok()
		p.do("register", args{"name": named("service"), "address": "a:1", "ttl": 600}).ok()
		running := []call{
			p.do("with_lock", args{"name": named("block"), "ttl": 600}).want("holding"),
			p.do("work", args{"name": named("running"), "ttl": 600, "hold": true}).want("job 1"),
			p.do("work", args{"name": named("settled"), "ttl": 600, "hold": true, "settle": true}).want("job 1"),
		}

		p.do("close", nil).ok()
		s.wantJobs(t, named("running"), 1, 0)
		wantText(t, s.request(t, "GET", "/v2/locks/"+named("block"), ""), `"holderCount":0`)
		for _, c := range running {
			p.do("proceed", c.of()).ok()
			c.want(nil)
		}
		keys := []string{"/queues/" + named("running"), "/locks/" + named("block")}
		if p.name == "java" { // try-with-resources does not tell the lease that a block has begun
			keys = keys[:1]
		}
		reports := p.reportsUntilExit()
		for _, key := range keys {
			wantText(t, strings.Join(reports, "\n"), "LeaseLost: ")
			wantText(t, strings.Join(reports, "\n"), "the client was closed while the lease "+key)
		}
		if len(reports) != len(keys) {
			t.Errorf("want reports only of %q: %q", keys, reports)
		}
	})
}

// No release gets its response until all have arrived. Sent in turn, they would time out, and that would be reported.
func TestE2ECloseReleasesTogether(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		held := slices.Repeat([]string{"lock", "claim", "register"}, 2)
		var arrived atomic.Int64
		all := make(chan struct{})
		for i, op := range held {
			name := fmt.Sprint(p.name, i)
			p.do("push", args{"name": name, "value": "job"}).ok()
			p.do(op, args{"name": name, "address": "a:1", "ttl": 600}).ok()
			front.catch("DELETE", "/"+name+"/", func(resp *http.Response) bool {
				if arrived.Add(1) == int64(len(held)) {
					close(all)
				}
				select {
				case <-all:
				case <-resp.Request.Context().Done():
				}
				return true
			})
		}
		wantNoReports(t, p)
		await(t, all)
	})
}

// The block's own error comes before the loss of its lease.
func TestE2ELockBlocks(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	inParallel(t, func(t *testing.T, l drivers.Language) {
		p := connect(t, l, s.urls()...)
		run := func(isFailing, isRevoked bool) call {
			arguments := args{"name": p.name, "ttl": 600}
			if isFailing {
				arguments["failing"] = true
			}
			block := p.do("with_lock", arguments).want("holding")
			s.wantTTL(t, "/v2/locks/"+p.name, 600)
			if isRevoked {
				s.request(t, "DELETE", "/v2/keys/locks/"+p.name+"?recursive=true", "")
			}
			p.do("proceed", block.of()).ok()
			return block
		}
		wantFree := func() { wantText(t, s.request(t, "GET", "/v2/locks/"+p.name, ""), `"holderCount":0`) }
		run(false, false).want(nil)
		wantFree()
		wantText(t, run(true, false).fails("Other"), "the block fails")
		wantFree()
		run(false, true).fails("LeaseLost")
		wantText(t, run(true, true).fails("Other"), "the block fails")
	})
}
