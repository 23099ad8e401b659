package recipe

import (
	"context"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

// DefaultTTL is used where a TTL is 0.
const DefaultTTL = coord.DefaultTTL

var (
	// ErrLost says that the key of a lease is gone, or could not be renewed in time.
	ErrLost = coord.ErrLost
	// ErrReleased says that the holder has ended the lease.
	ErrReleased = coord.ErrReleased
)

// Lease is a key with a TTL that is renewed four times per TTL until
// [Lease.Release]. Its methods are safe for concurrent use.
//
// It counts as lost 80 % of the TTL after the last successful renewal was sent.
// The key cannot expire before the whole TTL, so the rest is time to stop working.
type Lease struct{ held *coord.Lease }

// Deadline returns when the lease counts as lost unless it is renewed before.
// Pass it to whatever must stop the work while this process is paused.
func (l *Lease) Deadline() time.Time { return l.held.Deadline() }

// Key returns the key of the lease.
func (l *Lease) Key() string { return l.held.Key }

// Token returns the fencing token: every later holder of the same lock,
// leadership or job has a higher one. Send it with each action; the resource
// rejects a token below the highest it has seen. For several holders at once, see [Semaphore].
func (l *Lease) Token() uint64 { return l.held.Token }

// Guard returns a check that makes a [client.Client.Batch] fail unless the
// lease is still held when the batch is applied.
func (l *Lease) Guard() client.Op { return batchOp(l.held.Guard()) }

// Context returns a context that ends with the lease. It is independent of the
// context of the call that returned the lease.
func (l *Lease) Context() context.Context { return l.held.Context() }

// Err returns nil while the lease is held, and then an error that matches
// [ErrLost] or [ErrReleased]. It reads the clock, so it is right at once after a pause.
func (l *Lease) Err() error { return l.held.Err() }

// Release ends the lease and removes its key. It may be called again, and after
// a loss. If it fails, for example because ctx has ended, the key expires by its TTL.
func (l *Lease) Release(ctx context.Context) error { return l.held.Release(ctx) }

// Detach stops renewing the key and leaves it to expire.
func (l *Lease) Detach() { l.held.Detach() }
