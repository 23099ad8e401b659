//go:build e2e && linux

package clienttest

import (
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// wantNodeToExit closes the client, after which nothing may keep the process alive.
func wantNodeToExit(t *testing.T, p *program) {
	t.Helper()
	p.do("close", nil).want(0)
	must(t, p.EndInput())
	poll.Until(t, "the program exits", p.Exited)
	if output := p.Log(); output != "" {
		t.Errorf("Node has warned: %s", output)
	}
}

// The checks are in drivers/node_checks.mjs and drivers/node_connection_checks.mjs.
func TestE2ENodeChecks(t *testing.T) {
	t.Parallel()
	l := language(t, "node")
	s := newSite(t, procs.Config{Members: 1})
	for _, name := range []string{
		"options", "fields", "jobs", "longTimes", "iterators", "signals", "suspension", "callbacks", "settings", "responses",
		"withLock", "parsers", "overlappingReads", "stoppedWorker", "idleConnections", "blockedLoop", "blockedConnection",
		"cancelledBeforeItsSocket", "closedBeforeItsUse", "pauses",
	} {
		t.Run(name, func(t *testing.T) {
			p := connect(t, l, s.urls()...)
			p.do("check", args{"name": name, "endpoints": s.urls(), "directory": t.TempDir()}).ok()
			wantNodeToExit(t, p)
		})
	}
}

func TestE2ENodeAbortedWaits(t *testing.T) {
	t.Parallel()
	l := language(t, "node")
	s := newSite(t, procs.Config{Members: 1})
	front := newProxy(t, s.last().Client)
	p := connect(t, l, front.URL)
	abort := func(c call) {
		t.Helper()
		p.do("abort", c.of()).ok()
		wantText(t, c.fails("Other"), "the caller has aborted")
	}
	named := args{"name": "n", "key": "/n", "value": "v", "count": 2, "abortable": true}

	abort(p.do("watch", named).want("started"))
	abort(p.do("subscribe", named).want("started"))
	abort(p.do("observe", named).want("started", nil))
	abort(p.do("claim", named))
	abort(p.do("barrier", named))
	p.do("campaign", named).ok()
	abort(p.do("campaign", named))

	p.do("lock", named).ok()
	waiter := p.do("lock", named)
	s.await(t, "/v2/locks/n", `"waiterCount":1`)
	abort(waiter)
	s.await(t, "/v2/locks/n", `"waiterCount":0`)

	worker := p.do("work", named)
	p.do("abort", worker.of()).ok()
	worker.want(nil)

	// A lease that is granted but not yet confirmed is released. The delay makes the confirmation necessary.
	granted, deliver := front.delay("POST", "/locks/late")
	confirming, _ := front.delay("PUT", "/locks/late")
	late := p.do("lock", args{"name": "late", "ttl": 15, "abortable": true})
	<-granted
	s.outlast(t, 1)
	deliver()
	<-confirming
	abort(late)
	wantNodeToExit(t, p)
	wantText(t, s.request(t, "GET", "/v2/locks/late", ""), `"holderCount":0`)
}
