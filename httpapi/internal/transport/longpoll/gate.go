package longpoll

import "time"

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

// gate is a semaphore of passes. A nil gate lets everything through.
type gate chan struct{}

// newGate returns a gate whose requests take about the given bytes, or nil for 0.
func newGate(bytes int) gate {
	if bytes == 0 {
		return nil
	}
	return make(gate, max(bytes/passBytes, 1))
}

// crowded reports whether a request would have to wait now.
func (g gate) crowded() bool { return g != nil && len(g) == cap(g) }

// readSize returns how much to read of a connection's next request.
func (g gate) readSize() int {
	if g.crowded() {
		return crowdedReadBytes
	}
	return requestBytes
}

// enter waits for a pass. leave returns it, and may be called more than once.
func (g gate) enter() (leave func()) {
	if g == nil {
		return func() {}
	}
	g <- struct{}{}
	expiry := time.AfterFunc(passTime, func() { <-g })
	return func() {
		if expiry.Stop() {
			<-g
		}
	}
}
