package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// v3Watcher records the changes under a prefix. Every few seconds it resumes on the next member, behind
// its last event or progress report.
type v3Watcher struct {
	history.V3Watch              // under the lock of the observations until its goroutine has ended
	next            atomic.Int64 // the first revision that it has not passed
}

// startWatchers starts a watcher for each prefix.
func (l *v3Load) startWatchers(ctx context.Context, prefixes ...string) {
	ctx, l.watching.cancel = context.WithCancel(ctx)
	l.driver.Defer(l.watching.Stop)
	for i, prefix := range prefixes {
		w := &v3Watcher{V3Watch: history.V3Watch{Name: fmt.Sprintf("watcher %d of %q", i, prefix), Prefix: prefix, From: l.firstRevision()}}
		w.next.Store(w.From)
		l.watchers = append(l.watchers, w)
		c := l.newClient(v3Reader)
		l.watching.done.Go(func() {
			defer c.close()
			for ctx.Err() == nil {
				w.follow(ctx, c)
			}
		})
	}
}

// firstRevision returns the revision of the workload's first write. A new key space is at revision 1.
func (l *v3Load) firstRevision() int64 { return max(l.driver.base.revision, 1) + 1 }

// follow watches through one member for a while.
func (w *v3Watcher) follow(ctx context.Context, c *v3Client) {
	c.timeout = harness.Between(c.rng, 500*time.Millisecond, idleTimeout)
	_ = c.call(ctx, func(call context.Context, conn *apiclient.V3) error { // any error leads to the next member
		call, cancel := context.WithCancel(call)
		defer cancel()
		defer context.AfterFunc(ctx, cancel)()
		err := conn.Follow(call, w.Prefix, w.next.Load(), func(r history.WatchResponse) bool {
			r.Member, r.At = c.member, c.now()
			reached := r.Revision
			if len(r.Changes) > 0 {
				reached = r.Changes[len(r.Changes)-1].Mod
			}
			c.load.observe(func() { w.Responses = append(w.Responses, c.falsify(r)...) })
			w.next.Store(max(w.next.Load(), reached+1))
			return true
		})
		if errors.As(err, new(*apiclient.CompactedError)) { // the compactor stays behind the watchers
			c.load.driver.Report.Violatef("v3-compaction", "m%d ended %s at revision %d: %v", c.member, w.Name, w.next.Load(), err)
		}
		return err
	})
}

// passed returns the newest revision that all watchers have passed.
func (l *v3Load) passed() int64 {
	next := l.watchers[0].next.Load()
	for _, w := range l.watchers {
		next = min(next, w.next.Load())
	}
	return next - 1
}

// compactionInterval is the pause between two compactions.
const compactionInterval = 2 * time.Second

// runCompactor compacts up to what all watchers have passed, until ctx ends.
func (l *v3Load) runCompactor(ctx context.Context, c *v3Client) {
	for last := l.firstRevision(); harness.Sleep(ctx, compactionInterval) == nil; c.moveOn() {
		revision := l.passed()
		if revision <= last {
			continue
		}
		last = revision
		l.observe(func() { l.compacted = append(l.compacted, revision) })
		_ = c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error { return l.compact(ctx, c, conn, revision) }) // the next one may succeed
	}
}

// compact compacts at a revision, and then reads and watches on both sides of it.
func (l *v3Load) compact(ctx context.Context, c *v3Client, conn *apiclient.V3, revision int64) error {
	if _, err := conn.Compact(ctx, &pb.CompactionRequest{Revision: revision}); err != nil {
		return err
	}
	seen := history.Compaction{Member: c.member, Revision: revision}
	_, readBelow := conn.List(ctx, v3Markers, revision-1)
	listing, readAt := conn.List(ctx, "", revision)
	watchBelow := conn.Follow(ctx, "", revision-1, func(r history.WatchResponse) bool { return len(r.Changes) == 0 })
	watch := &history.V3Watch{Name: "a watcher from a compaction", From: revision}
	watchAt := conn.Follow(ctx, "", revision, func(r history.WatchResponse) bool {
		r.Member, r.At = c.member, c.now()
		watch.Responses = append(watch.Responses, r)
		return len(r.Changes) == 0
	})
	var cancelled *apiclient.CompactedError
	if errors.As(watchBelow, &cancelled) {
		seen.WatchBelow = cancelled.Revision
	}
	seen.ReadBelow, seen.Refused = readBelow == nil, readAt != nil || watchAt != nil
	all := []error{readBelow, readAt, watchBelow, watchAt}
	if i := slices.IndexFunc(all, func(err error) bool {
		return err != nil && !errors.Is(err, rpctypes.ErrGRPCCompacted) && !errors.As(err, &cancelled)
	}); i >= 0 {
		return all[i]
	}
	l.observe(func() {
		l.compactions, l.shortWatches = append(l.compactions, seen), append(l.shortWatches, watch)
		if listing != nil {
			listing.Member = c.member
			l.listings = append(l.listings, listing)
		}
	})
	return nil
}
