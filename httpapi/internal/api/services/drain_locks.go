package services

import (
	"context"
	"hash/maphash"

	"github.com/witan-kv/witan/store"
)

// recordLocks serializes this member's requests that change the record of a drained host.
//
// Each such write is conditional on the record, so of n concurrent ones only one succeeds, and all n would cost n²/2
// attempts. With the lock, a success fails at most one write of each other member. Hosts share a fixed number of
// locks, which are channels so that a waiting request can be canceled.
type recordLocks struct {
	seed  maphash.Seed
	locks [64]chan struct{}
}

func newRecordLocks() *recordLocks {
	r := &recordLocks{seed: maphash.MakeSeed()}
	for i := range r.locks {
		r.locks[i] = make(chan struct{}, 1)
	}
	return r
}

func (r *recordLocks) lock(ctx context.Context, host string) (unlock func(), _ error) {
	lock := r.locks[maphash.String(r.seed, host)%uint64(len(r.locks))]
	select {
	case lock <- struct{}{}:
		return func() { <-lock }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// changedDrain returns a host whose record ops change, or "".
func changedDrain(ops []store.Command) string {
	for _, op := range ops {
		if op.Op != store.OpCheck && op.Key.Parent() == drainedDir {
			return op.Key.Name()
		}
	}
	return ""
}
