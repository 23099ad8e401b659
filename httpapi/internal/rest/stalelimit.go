package rest

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// StaleLimit bounds the age of the copy for requests that have no maxStale. Those are nearly all requests, so unlike
// Freshness.Require it takes no lock for a read, and needs no timer for each watch: one loop ends them all.
// It is safe for concurrent use.
type StaleLimit struct {
	fresh   *Freshness
	limit   time.Duration // 0 means none
	alone   func() bool
	created time.Time // a member catches up before it serves, so the copy counts as confirmed then

	mu     sync.Mutex
	period context.Context // ends whenever Enforce finds the limit exceeded
	end    context.CancelFunc
}

// StalePolicy configures a StaleLimit. The zero value accepts any age.
type StalePolicy struct {
	Limit time.Duration

	// Alone reports whether the cluster has no other member. No copy is newer then, even if a stalled disk holds up
	// the confirmations. It is required unless Limit is 0.
	Alone func() bool
}

// NewStaleLimit returns a limit for the age that fresh knows.
func NewStaleLimit(fresh *Freshness, p StalePolicy) *StaleLimit {
	l := &StaleLimit{fresh: fresh, limit: p.Limit, alone: p.Alone, created: time.Now()}
	l.period, l.end = context.WithCancel(context.Background())
	return l
}

// Exceeded reports whether the copy may be older than the limit. It asks the clock, and not Enforce, which may not
// have run yet in a process that was frozen.
func (l *StaleLimit) Exceeded() bool {
	if l.limit == 0 || time.Since(l.fresh.confirmed()) <= l.limit {
		return false
	}
	return time.Since(l.created) > l.limit && !l.alone()
}

// Err returns the rejection for a copy that is too old. It has Retry-After, so a gateway asks another member.
func (l *StaleLimit) Err() error {
	return apierror.Newf(apierror.Unavailable, "no quorum has confirmed this member's keys for %v; ask another member, "+
		"or accept old data with maxStale=0, or for all requests with the member's flag --max-stale=0", l.limit).Retry(time.Second)
}

// Admit rejects a new watch if the limit is exceeded, unless a quorum confirms the copy within a moment.
func (l *StaleLimit) Admit(ctx context.Context) error {
	if !l.Exceeded() {
		return nil
	}
	if _, err := l.fresh.Require(ctx, l.limit); err != nil {
		return l.Err()
	}
	return nil
}

// AfterExceeded is like context.AfterFunc: it calls end once Enforce finds the limit exceeded.
func (l *StaleLimit) AfterExceeded(end func()) (stop func() bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return context.AfterFunc(l.period, end)
}

// Enforce ends the watches while the limit is exceeded, until ctx ends: those of AfterExceeded, and any others
// through endOthers. It does so repeatedly, because a watch that was admitted in time may begin to wait only later.
func (l *StaleLimit) Enforce(ctx context.Context, endOthers ...func()) {
	if l.limit == 0 {
		return
	}
	recheck := l.created.Add(l.limit / 2)
	for ctxtime.Sleep(ctx, max(time.Until(recheck), MinRecheck)) {
		var err error
		recheck, err = l.fresh.Require(ctx, l.limit)
		if err != nil && l.Exceeded() {
			l.endPeriod()
			for _, end := range endOthers {
				end()
			}
		}
	}
}

func (l *StaleLimit) endPeriod() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.end()
	l.period, l.end = context.WithCancel(context.Background())
}
