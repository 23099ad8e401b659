package check

import (
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// Lease is a key with a TTL, as of its last write or refresh.
type Lease struct {
	Key          string
	TTL          time.Duration
	Call, Return time.Duration // of the last success; a refresh of unknown outcome extends Return

	Granted   bool // made by v3's grant; the PUT that makes a key of v2 is itself a renewal
	Refreshed int
	Gone      uint64 // X-Etcd-Index of the refresh that found the key missing, or 0

	// Only a holder that means to keep the lease sets these.
	Idle    time.Duration // between the answer to the last success and the next renewal
	Retried time.Duration // when that renewal was sent
	Missed  time.Duration // when a renewal was answered that the lease is gone, or 0
}

// Bounds are the tolerances for expiry.
type Bounds struct {
	Late  time.Duration // maximum delay, in addition to the effect of Drift
	Drift float64       // fraction by which a leader's clock may be fast or slow

	Outages history.Stalls // when TTLs may have stopped (docs/guarantees.md); only Expiry reads it
}

// Expiry checks that each key expired exactly once, no earlier than its TTL after the request, and
// no later than the bounds allow after the answer. A key that a refresh did not find must have
// expired before.
func Expiry(leases []Lease, watcher Sequence, b Bounds) []Violation {
	expired := map[string][]history.Event{}
	for _, e := range watcher.Events {
		if e.Action == "expire" {
			expired[e.Key] = append(expired[e.Key], e)
		}
	}
	var out []Violation
	for _, l := range leases {
		got := expired[l.Key]
		if len(got) != 1 {
			out = append(out, violation("ttl", nil, "%s: %s expired %d times: %v", watcher.Watcher, l.Key, len(got), got))
			continue
		}
		at := got[0].At
		if l.Missed > 0 {
			at = min(at, l.Missed)
		}
		shortest, longest := time.Duration(float64(l.TTL)/(1+b.Drift)), time.Duration(float64(l.TTL)/(1-b.Drift))
		switch {
		case at < l.Call+shortest:
			out = append(out, violation("ttl", nil, "%s: %s with ttl %v expired early, %v after it was asked for",
				watcher.Watcher, l.Key, l.TTL, at-l.Call))
		case at > l.Return+longest+b.Late+b.Outages.Within(l.Return, at):
			out = append(out, violation("ttl", nil, "%s: %s with ttl %v expired %v late",
				watcher.Watcher, l.Key, l.TTL, at-l.Return-l.TTL))
		case l.Gone > 0 && l.Gone < got[0].Index:
			out = append(out, violation("ttl", nil, "%s: %s was gone at %d and expired at %d",
				watcher.Watcher, l.Key, l.Gone, got[0].Index))
		}
		delete(expired, l.Key)
	}
	return out
}

// Kept checks that no lease was lost whose holder kept renewing, at most half a TTL after each success. A quorum
// must have been healthy all the time. A loss is excused, and only counted, if the machine stalled for a third of
// the TTL while the renewal could have arrived.
//
// In v3 the first renewal is due half a TTL after the grant was sent, however late its response came. A grant and the put
// of its key are ordinary writes, which wait for a slow member's disk; only renewals are promised to pass.
func Kept(leases []Lease, stalls history.Stalls) (out []Violation, excused int) {
	for _, l := range leases {
		switch stalled := stalls.Within(l.Call, min(l.Missed, l.Retried+l.TTL)); {
		case l.Missed == 0 || l.Idle > l.TTL/2:
		case l.Granted && l.Refreshed == 0 && l.Retried-l.Call > l.TTL/2:
		case stalled >= l.TTL/3:
			excused++
		default:
			out = append(out, violation("lease-lost", nil, "%s with ttl %v was renewed at %v, and the renewal from %v on found it gone at %v; the machine stalled for %v",
				l.Key, l.TTL, l.Call, l.Retried, l.Missed, stalled))
		}
	}
	return out, excused
}
