package longpoll

import (
	"container/list"
	"sync"
	"sync/atomic"
	"time"
)

// An idle connection in the pool costs a few KiB, so tens of thousands may be open. With a request, it needs a stack and
// net/http's buffers before any limit can reject it. If they all send at once, the scheduler starts every request before it
// finishes one, and that memory has no bound.
//
// A request therefore needs a pass, which it returns when its response begins or its connection closes. The others wait
// in their sockets. A pass also expires, so that slow clients and requests that wait cannot lock the others out.

const (
	// passBytes is about the memory of a request that has a pass.
	passBytes = 32 << 10
	// passTime is how long a pass lasts at most. It is long enough to reject a request on an overloaded server.
	passTime = 250 * time.Millisecond
	// crowdedReadBytes is how much is read of a request that will wait for a pass. It holds most plain watches.
	crowdedReadBytes = 512
)

// gate hands out passes. A nil gate lets everything through.
type gate struct {
	lifetime time.Duration // passTime, except in tests
	free     atomic.Int64  // passes; changed under mu. Invariant: 0 while a request waits

	mu         sync.Mutex // no other lock is taken under it
	waiting    list.List  // of chan struct{}, the oldest first
	newestNext bool
}

// newGate returns a gate whose requests take about the given bytes, or nil for 0.
func newGate(bytes int) *gate {
	if bytes == 0 {
		return nil
	}
	g := &gate{lifetime: passTime}
	g.free.Store(int64(max(bytes/passBytes, 1)))
	return g
}

// crowded reports whether a request would have to wait now.
func (g *gate) crowded() bool { return g != nil && g.free.Load() == 0 }

// readSize returns how much to read of a connection's next request.
func (g *gate) readSize() int {
	if g.crowded() {
		return crowdedReadBytes
	}
	return requestBytes
}

// enter waits for a pass. leave returns it, and may be called more than once.
func (g *gate) enter() (leave func()) {
	if g == nil {
		return func() {}
	}
	if granted := g.takeOrQueue(); granted != nil {
		<-granted
	}
	expiry := time.AfterFunc(g.lifetime, g.handOn)
	return func() {
		if expiry.Stop() {
			g.handOn()
		}
	}
}

// takeOrQueue returns nil if it has taken a pass, and otherwise a channel that is closed when the caller has one.
func (g *gate) takeOrQueue() (granted chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.free.Load() > 0 {
		g.free.Add(-1)
		return nil
	}
	granted = make(chan struct{})
	g.waiting.PushBack(granted)
	return granted
}

// handOn gives a returned pass to the oldest and the newest request in turn. So none starves, and a probe that comes
// after a crowd does not wait for all of it.
func (g *gate) handOn() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.waiting.Len() == 0 {
		g.free.Add(1)
		return
	}
	next := g.waiting.Front()
	if g.newestNext {
		next = g.waiting.Back()
	}
	g.newestNext = !g.newestNext
	close(g.waiting.Remove(next).(chan struct{}))
}
