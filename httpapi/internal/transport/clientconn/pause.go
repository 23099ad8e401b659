package clientconn

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/util/beat"
)

const (
	// A process that has had no beat for minPause has been paused.
	beatInterval = 200 * time.Millisecond
	minPause     = time.Second

	// aftermath is how long after a pause the sockets may still hold requests from it.
	aftermath = 10 * time.Second
)

// Pauses notices that the process has not run, as after SIGSTOP or in a frozen container. The kernel accepts
// connections and requests meanwhile, and their clients may have given up since. Only then is it worth a system
// call to ask a socket about its client. It is safe for concurrent use.
type Pauses struct {
	start time.Time // the other times count from it

	mu   sync.Mutex   // held to change the times
	beat atomic.Int64 // when the process was last seen to run; stored after woke
	woke atomic.Int64 // the end of the last pause, or 0
}

// WatchPauses returns Pauses that work until ctx ends.
func WatchPauses(ctx context.Context) *Pauses {
	p := &Pauses{start: time.Now()}
	go func() {
		for {
			select {
			case <-beat.Next(beatInterval):
				p.noteRunning()
			case <-ctx.Done():
				return
			}
		}
	}()
	return p
}

func (p *Pauses) noteRunning() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Since(p.start)
	if now-time.Duration(p.beat.Load()) >= minPause {
		p.woke.Store(int64(now))
	}
	p.beat.Store(int64(now))
}

// recent returns the end of the last pause, or 0 if its aftermath is over.
func (p *Pauses) recent() time.Duration {
	now := time.Since(p.start)
	if now-time.Duration(p.beat.Load()) >= minPause { // a request may run before the overdue beat
		p.noteRunning()
	}
	if woke := time.Duration(p.woke.Load()); now-woke < aftermath {
		return woke
	}
	return 0
}
