package leadrank

import "time"

// A member may be sick only under a leader's load or now and then, and look healthy in between. So it waits
// minWait before it is given a group again, and waitGrowth times as long after each relapse within memory.
const (
	minWait, maxWait = 10 * time.Minute, 24 * time.Hour
	waitGrowth       = 4
	memory           = 2 * maxWait
)

// backoff is the wait of one member, for a slow disk or for failures.
type backoff struct {
	since time.Time
	wait  time.Duration
}

// begin starts the wait anew. Trouble during a wait is no relapse.
func (b *backoff) begin(relapse bool) {
	if time.Since(b.since) > memory {
		b.wait = minWait
	} else if relapse {
		b.wait = min(waitGrowth*b.wait, maxWait)
	}
	b.since = time.Now()
}

func (b *backoff) over() bool { return time.Since(b.since) > b.wait }

// failures is what this member has seen of a peer. The peer cannot count for itself: a crash erases its memory.
type failures struct {
	last time.Time
	backoff
}

// Fail records that a peer has lost a leadership without handing it over, or has not taken one. It returns the
// wait that begins now, or 0. A first failure costs nothing, because any machine fails once. Failures within
// burst count as one, since the groups of a member fail together. A member also records its own failure when a
// broken link makes it give its groups away.
func (t *Table) Fail(member uint64, burst time.Duration) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.failures[member]
	switch since := time.Since(f.last); {
	case since < burst:
		return 0
	case since > memory:
		f = failures{}
	default:
		f.begin(f.over())
	}
	f.last = time.Now()
	t.failures[member] = f
	return f.wait
}
