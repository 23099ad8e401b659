// Package stall holds up the compactor of a store, for tests.
package stall

import (
	"context"
	"math"
	"sync/atomic"
)

// Compactor returns a store's option Headroom. The compactor calls it first, which closes stalled. That call
// returns when ctx ends, or when Reclaim, which has then decided what to keep, calls it too.
func Compactor(ctx context.Context) (headroom func() int64, stalled <-chan struct{}) {
	var called atomic.Bool
	first := make(chan struct{})
	ctx, resume := context.WithCancel(ctx)
	return func() int64 {
		if !called.Swap(true) {
			close(first)
			<-ctx.Done()
		}
		resume()
		return math.MaxInt64
	}, first
}
