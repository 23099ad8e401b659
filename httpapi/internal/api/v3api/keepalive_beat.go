package v3api

import (
	"context"
	"maps"
	"sync"
	"time"

	"google.golang.org/grpc/peer"
)

// A renewal is a log entry, and a raft round of its own costs several times the rest. Most clients renew on a
// timer, with two thirds of the TTL to spare. So their renewals wait for the next multiple of a beat on the wall
// clock, and share an entry with those of other streams and members. The wall clock only picks that moment: every
// wait is shorter than its beat, and is measured on the monotonic clock.
//
// These renewals go at once, because somebody waits for them:
//   - the first of a lease on a stream,
//   - one that follows a response on its stream within periodic,
//   - those of a connection that renews one lease after the other (see renewer),
//   - one of a lease with less than a third of its TTL left. So the waits cannot add up to a lost lease, even for a
//     client that renews its leases in turn over many connections.
const (
	beat     = 100 * time.Millisecond
	periodic = 2 * beat

	// longBeat replaces beat for a lease of at least longTTL that has half of its time left.
	longBeat = 250 * time.Millisecond
	longTTL  = 10 * time.Second
)

// untilBeat returns the time until the short beat, or 0 if the stream's pace is not that of a timer. responded is zero
// for the first renewal of a stream.
func untilBeat(now, responded time.Time) time.Duration {
	if responded.IsZero() || now.Sub(responded) < periodic {
		return 0
	}
	return untilMultiple(now, beat)
}

func untilMultiple(now time.Time, d time.Duration) time.Duration { return d - now.Sub(now.Truncate(d)) }

// renewedLeases is what a stream knows of the leases that it has renewed.
type renewedLeases struct {
	responded time.Time
	byID      map[int64]renewedLease
	pruneAt   int // a length of byID
}

type renewedLease struct {
	at  time.Time // when its last renewal was proposed
	ttl time.Duration
}

// record notes a renewal, and now and then forgets the leases whose time is over.
func (l *renewedLeases) record(id int64, lease renewedLease) {
	if l.byID[id] = lease; len(l.byID) > l.pruneAt {
		maps.DeleteFunc(l.byID, func(_ int64, old renewedLease) bool { return lease.at.Sub(old.at) >= old.ttl })
		l.pruneAt = 2 * len(l.byID)
	}
}

// wait returns how long a renewal that arrives now may wait.
func (l *renewedLeases) wait(id int64, now time.Time) time.Duration {
	lease, known := l.byID[id]
	switch short, age := untilBeat(now, l.responded), now.Sub(lease.at); {
	case short == 0 || !known || age > lease.ttl/3*2:
		return 0
	case lease.ttl < longTTL || age > lease.ttl/2:
		return short
	}
	return untilMultiple(now, longBeat)
}

// reactionTime is how soon after a response the next renewal counts as caused by that response. It covers the round
// trip to a nearby region, and no more, because timers hit it by chance.
const reactionTime = 50 * time.Millisecond

// renewer finds out whether a connection renews one lease after the other, on any number of streams. Such a client
// never has two renewals in progress, and sends each right after the response to the previous renewal.
type renewer struct {
	streams int // guarded by renewers.mu

	mu        sync.Mutex
	busy      int       // streams with renewals in progress
	several   bool      // renewals have overlapped since busy was last 0
	responded time.Time // to the last renewal
	reacted   bool      // the last renewal followed a response
}

// begin reports whether a renewal that arrives now belongs to such a series, or probably starts the next series.
func (r *renewer) begin(now time.Time) (sequential bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.busy++
	alone, reacts := r.busy == 1 && !r.several, now.Sub(r.responded) < reactionTime
	sequential = alone && (reacts || r.reacted)
	r.reacted, r.several = alone && reacts, r.busy > 1
	return sequential
}

// end must follow begin before the response is sent. several says that the stream has sent further renewals meanwhile.
func (r *renewer) end(now time.Time, several bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.busy--
	r.responded, r.several = now, r.several || several
}

// renewers has the renewer of each connection with a stream of renewals. The zero value is ready for use.
type renewers struct {
	mu        sync.Mutex
	byAddress map[string]*renewer
}

// join returns the renewer of a stream's connection. The stream calls leave at its end.
func (all *renewers) join(ctx context.Context) (r *renewer, leave func()) {
	var address string
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		address = p.Addr.String()
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byAddress == nil {
		all.byAddress = map[string]*renewer{}
	}
	if r = all.byAddress[address]; r == nil {
		r = new(renewer)
		all.byAddress[address] = r
	}
	r.streams++
	return r, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		if r.streams--; r.streams == 0 {
			delete(all.byAddress, address)
		}
	}
}
