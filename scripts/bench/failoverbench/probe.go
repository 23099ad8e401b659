package main

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

const (
	// interval is the time between the starts of two requests of a probe.
	interval = 5 * time.Millisecond
	// attemptTimeout is when a client gives up and tries again. etcd loses a write that it has forwarded to a dead
	// leader, and says so only after 7 s.
	attemptTimeout = 100 * time.Millisecond
)

// pacing is what a probe does while a request has no response.
type pacing int

const (
	// retrying sends one request at a time, and gives up on it after attemptTimeout. If a server loses a request, the
	// stall is therefore rounded up to the next attempt.
	retrying pacing = iota
	// overlapping sends the next request on time anyway. Its stalls are not rounded, so it shows whether retrying
	// distorts a comparison.
	overlapping
	// waiting does not give up. It shows how soon the server itself repeats a request, which the others hide.
	waiting
)

// probe is a client that repeats one kind of request. Its stall is the longest gap between two successes.
type probe struct {
	label  string
	pacing pacing
	// prepare returns the request to repeat. Whatever else it starts must end with ctx.
	prepare func(context.Context, *session) (request, error)
	// forEtcd, unless it is nil, is the probe that etcd runs instead of this one.
	forEtcd *probe
}

type request func(context.Context) error

// on returns the probe that stands for p on a kind of server.
func (p *probe) on(kind procs.Kind) *probe {
	if kind != procs.Witan && p.forEtcd != nil {
		return p.forEtcd
	}
	return p
}

// session is what the probes of one trial share.
type session struct {
	client *client
	v2, v3 *ledger
}

// run repeats send until ctx ends.
func (p *probe) run(ctx context.Context, send request, successes *timeline) {
	timeout := attemptTimeout
	if p.pacing == waiting {
		timeout = patience
	}
	attempt := func() {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		successes.record(send(ctx))
	}
	var pending sync.WaitGroup
	defer pending.Wait()
	for ctx.Err() == nil {
		next := time.After(interval)
		if p.pacing == overlapping {
			pending.Go(attempt)
		} else {
			attempt()
		}
		<-next
	}
}
