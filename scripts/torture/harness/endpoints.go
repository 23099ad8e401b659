package harness

import (
	"sync"

	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// Endpoints lists the client URLs of the members by member number (procs.Member.ID). Numbers are
// never reused. It is safe for concurrent use.
type Endpoints struct {
	apiclient.Dialer        // makes the clients of these URLs
	Gateway          string // URL, or ""; set before the first client starts

	mu   sync.RWMutex
	urls []string // "" for a member that has left
}

// Add appends the URL of the next member.
func (e *Endpoints) Add(url string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.urls = append(e.urls, url)
}

// Remove records that member i has left.
func (e *Endpoints) Remove(i int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.urls[i] = ""
}

// Len returns the number of members, including those that have left.
func (e *Endpoints) Len() int {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return len(e.urls)
}

// URL returns the URL of member i, or "" if it has left.
func (e *Endpoints) URL(i int) string {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.urls[i]
}

// Next returns the first member after i that has not left, wrapping around. It returns i if there
// is no other.
func (e *Endpoints) Next(i int) int {
	e.mu.RLock()
	defer e.mu.RUnlock()
	for step := 1; step < len(e.urls); step++ {
		if next := (i + step) % len(e.urls); e.urls[next] != "" {
			return next
		}
	}
	return i
}
