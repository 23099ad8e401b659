package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// V3Corruption is a way in which the v3 clients imitate a faulty server, to show that a check notices.
type V3Corruption string

// The corruptions.
const (
	V3LostWrite      V3Corruption = "lost-write"      // a put is acknowledged, and was never sent
	V3OldRead        V3Corruption = "old-read"        // a get is answered as an earlier one was
	V3SplitTxn       V3Corruption = "split-txn"       // the puts of a transaction get a revision each
	V3DroppedEvents  V3Corruption = "dropped-events"  // a watch response is lost
	V3SplitRevision  V3Corruption = "split-revision"  // a revision comes in two responses
	V3EarlyProgress  V3Corruption = "early-progress"  // a progress report overtakes events
	V3LostRenewal    V3Corruption = "lost-renewal"    // a keep-alive is acknowledged, and was never sent
	V3SharedLock     V3Corruption = "shared-lock"     // a lock is granted without waiting
	V3LostRevocation V3Corruption = "lost-revocation" // a revocation is acknowledged, and was never sent; needs users
)

// V3Corruptions lists them all.
func V3Corruptions() []V3Corruption {
	return []V3Corruption{
		V3LostWrite, V3OldRead, V3SplitTxn, V3DroppedEvents, V3SplitRevision, V3EarlyProgress, V3LostRenewal, V3SharedLock, V3LostRevocation,
	}
}

// corrupts reports whether the client commits a corruption now, which it does once in odds times.
func (c *v3Client) corrupts(kind V3Corruption, odds int) bool {
	return c.load.driver.Mutations.V3 == kind && c.rng.IntN(odds) == 0
}

// send is apiclient.V3.Do with the corruptions of transactions.
func (c *v3Client) send(ctx context.Context, conn *apiclient.V3, t *history.Txn) error {
	switch {
	case len(t.If) == 0 && len(t.Puts) > 0 && len(t.Reads) > 0 && c.corrupts(V3LostWrite, 10):
		puts := t.Puts
		t.Puts = nil
		defer func() { t.Puts = puts }()
	case len(t.If) == 0 && len(t.Puts) > 1 && c.corrupts(V3SplitTxn, 2):
		puts := t.Puts
		t.Puts = puts[:1]
		defer func() { t.Puts = puts }()
		if err := conn.Do(ctx, &history.Txn{Puts: puts[1:]}); err != nil {
			return err
		}
	case !t.Writes() && c.corrupts(V3OldRead, 2) && c.repeatRead(t):
		return nil
	}
	return conn.Do(ctx, t)
}

// repeatRead answers t as the first read of the same key was answered, and reports whether there was one.
func (c *v3Client) repeatRead(t *history.Txn) (found bool) {
	c.load.observe(func() {
		for _, old := range c.load.txns {
			if found = old.Outcome == history.OK && !old.Writes() && fmt.Sprint(old.Reads) == fmt.Sprint(t.Reads); found {
				t.Succeeded, t.Seen, t.Revision = true, old.Seen, old.Revision
				return
			}
		}
	})
	return found
}

// falsify returns what a watcher records for a response.
func (c *v3Client) falsify(r history.WatchResponse) []history.WatchResponse {
	before := r
	switch {
	case len(r.Changes) > 0 && c.corrupts(V3DroppedEvents, 50):
		return nil
	case len(r.Changes) > 1 && c.corrupts(V3SplitRevision, 2):
		before.Changes, r.Changes = r.Changes[:1], r.Changes[1:]
	case len(r.Changes) > 0 && c.corrupts(V3EarlyProgress, 50):
		before.Revision, before.Changes = r.Changes[0].Mod, nil
	default:
		return []history.WatchResponse{r}
	}
	return []history.WatchResponse{before, r}
}

// keepAlive is apiclient.V3.Renew with its corruption.
func (c *v3Client) keepAlive(ctx context.Context, conn *apiclient.V3, lease *history.V3Lease) (int64, error) {
	if c.corrupts(V3LostRenewal, 1) {
		return int64(lease.TTL / time.Second), nil
	}
	return conn.Renew(ctx, lease.ID)
}

// lock is apiclient.V3.Lock with its corruption.
func (c *v3Client) lock(ctx context.Context, conn *apiclient.V3, name string, lease int64) (string, error) {
	if c.corrupts(V3SharedLock, 2) {
		own := history.KV{Key: fmt.Sprintf("%s/%x", name, lease), Lease: lease}
		return own.Key, conn.Do(ctx, &history.Txn{Puts: []history.KV{own}})
	}
	return conn.Lock(ctx, name, lease)
}

// forbid is apiclient.V3.Forbid for the visitor, with its corruption.
func (c *v3Client) forbid(ctx context.Context, conn *apiclient.V3, prefix string) error {
	if c.corrupts(V3LostRevocation, 1) {
		return nil
	}
	return conn.Forbid(ctx, string(v3Visitor), prefix)
}
