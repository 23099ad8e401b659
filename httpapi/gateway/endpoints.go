package gateway

import (
	"math/rand/v2"
	"net/url"
	"slices"
	"sync"
	"time"
)

// endpointList is the order in which members are tried. Requests go to the first endpoint, and one
// that fails moves to the end. So clients stay with one member while it is healthy, and do not
// alternate between members that lag differently. It is safe for concurrent use.
type endpointList struct {
	backoff time.Duration // how long a failed endpoint is tried last

	mu      sync.Mutex
	entries []endpoint
}

// endpoint is a client URL of a member.
type endpoint struct {
	url    url.URL
	failed time.Time // time of the last failure, or zero
}

// update replaces the endpoints with urls and reports whether the set has changed.
// Known endpoints keep their order. New ones get a random position, so that gateways
// spread evenly over the members.
func (l *endpointList) update(urls []url.URL) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := len(l.entries)
	l.entries = slices.DeleteFunc(l.entries, func(e endpoint) bool { return !slices.Contains(urls, e.url) })
	changed := len(l.entries) < before
	for _, u := range urls {
		if l.indexLocked(u) < 0 {
			l.entries = slices.Insert(l.entries, rand.IntN(len(l.entries)+1), endpoint{url: u})
			changed = true
		}
	}
	return changed
}

// candidates returns the endpoints in the order in which to try them. Those in backoff come last.
// (etcd's proxy skips them, and so fails for five seconds after its only member has restarted.)
func (l *endpointList) candidates() []url.URL {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	all := make([]url.URL, 0, len(l.entries))
	for _, backingOff := range []bool{false, true} {
		for _, e := range l.entries {
			if l.backingOff(e, now) == backingOff {
				all = append(all, e.url)
			}
		}
	}
	return all
}

func (l *endpointList) backingOff(e endpoint, now time.Time) bool {
	return !e.failed.IsZero() && now.Sub(e.failed) < l.backoff
}

// fail moves u to the end of the list and starts its backoff.
func (l *endpointList) fail(u url.URL) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := l.indexLocked(u)
	now := time.Now()
	if i < 0 || l.backingOff(l.entries[i], now) { // concurrent failures count once
		return
	}
	l.entries = append(slices.Delete(l.entries, i, i+1), endpoint{url: u, failed: now})
}

func (l *endpointList) empty() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entries) == 0
}

func (l *endpointList) indexLocked(u url.URL) int {
	return slices.IndexFunc(l.entries, func(e endpoint) bool { return e.url == u })
}

func urlStrings(urls []url.URL) []string {
	all := make([]string, len(urls))
	for i, u := range urls {
		all[i] = u.String()
	}
	return all
}
