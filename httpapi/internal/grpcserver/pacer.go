package grpcserver

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc/mem"
)

const (
	// minPaced is the size from which a message of a stream waits for the pacer. Lease renewals and most events are smaller.
	minPaced = 4 << 10

	// pacerPatience is how long an unsent message can hold back others.
	pacerPatience = time.Second
)

// pacer applies backpressure to the large messages of all streams. One write can wake thousands of watchers, and
// encoding a copy for each is much faster than sending it. So messages take turns in a window of bytes, in FIFO order.
//
// A message leaves the window when it has been written, or after pacerPatience. Without that time limit, a few clients
// that do not read would stop all watches. Such clients are left to [unsent].
//
// Sharing one encoding would not bound the memory, because watchers at different revisions get different batches.
type pacer struct {
	window    *semaphore.Weighted
	maxWeight int64 // so that one huge message cannot fill the window
}

func newPacer(windowBytes int64) *pacer {
	return &pacer{window: semaphore.NewWeighted(windowBytes), maxWeight: windowBytes / 4}
}

// await waits for the turn of a message of size bytes. The caller must get exactly one buffer from the returned pool.
func (p *pacer) await(ctx context.Context, size int, pool mem.BufferPool) mem.BufferPool {
	weight := min(int64(size), p.maxWeight)
	if p.window.Acquire(ctx, weight) != nil {
		return pool // the call has ended, so its send fails and frees the buffer at once
	}
	release := sync.OnceFunc(func() { p.window.Release(weight) })
	return &pacedPool{BufferPool: pool, release: release, patience: time.AfterFunc(pacerPatience, release)}
}

// pacedPool takes a message out of the pacer's window when grpc-go returns its buffer.
type pacedPool struct {
	mem.BufferPool
	release  func()
	patience *time.Timer
}

// Put implements mem.BufferPool.
func (p *pacedPool) Put(b *[]byte) {
	p.BufferPool.Put(b)
	p.patience.Stop()
	p.release()
}
