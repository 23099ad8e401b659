package gateway

import (
	"math/rand/v2"
	"net/url"
	"slices"
	"sync"
	"time"
)

// endpointList is the order in which members are tried. A request goes to the first;
// who fails goes to the end. So clients stay with one member for as long as it
// is well, and do not see it move back and forth between members of which one
// may know less than the other. Every gateway has an order of its own.
type endpointList struct {
	backoff time.Duration // how long one that failed is left alone

	mu      sync.Mutex
	entries []endpoint
}

// endpoint is a client URL of a member.
type endpoint struct {
	url    url.URL
	failed time.Time // zero if it never did
}

// update makes urls the members. Those that are known keep their places,
// others come to a random one, so that gateways spread evenly over members. It
// reports whether anything has changed.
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

// candidates returns whom to try, the best first. Those that are left alone
// come last: they are for requests that nobody else answers. (etcd's proxy
// does not try them at all, and has nothing to say for five seconds after its
// only member was restarted.)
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

// fail sends u to the end of the line and leaves it alone for a while.
func (l *endpointList) fail(u url.URL) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := l.indexLocked(u)
	now := time.Now()
	if i < 0 || l.backingOff(l.entries[i], now) { // of many requests that failed at once the first has done it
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

// urlStrings returns URLs as they are written.
func urlStrings(urls []url.URL) []string {
	all := make([]string, len(urls))
	for i, u := range urls {
		all[i] = u.String()
	}
	return all
}
