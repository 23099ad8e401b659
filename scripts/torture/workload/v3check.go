package workload

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// CheckV3 stops the workload of the v3 API, if there is one, reads the final state through every member
// and runs all its checks. The cluster must be healed.
func (d *Driver) CheckV3(ctx context.Context) error {
	l := d.v3
	if l == nil {
		return nil
	}
	d.v3 = nil
	l.Stop()
	revision, err := l.mark(ctx)
	if err == nil {
		err = l.readMembers(ctx, revision)
	}
	if err == nil {
		revision, err = l.mark(ctx) // so that the log has the revisions of the listings
	}
	if err != nil {
		return d.NotHealed(ctx, err)
	}
	soon, cancel := context.WithTimeout(ctx, d.Allow(harness.ConvergeTimeout))
	defer cancel()
	for l.passed() < revision {
		if harness.Sleep(soon, 10*time.Millisecond) != nil {
			d.Report.Violatef("v3-watch", "a watcher stays at revision %d, and the cluster is at %d", l.passed(), revision)
			break
		}
	}
	l.watching.Stop()
	l.checkHistory()
	return ctx.Err()
}

// readMembers lists all keys through every member, and compares their hashes at a revision.
func (l *v3Load) readMembers(ctx context.Context, revision int64) error {
	var hashes []check.V3Hash
	for _, m := range l.driver.Subject.Members() {
		c := l.newClient(v3Root)
		read := func(ctx context.Context, conn *apiclient.V3) error {
			listing, err := conn.List(ctx, "", 0)
			if err != nil {
				return err
			}
			if listing.Revision < revision {
				l.driver.Report.Violatef("v3-realtime", "%s lists revision %d after %d was acknowledged", m.Name, listing.Revision, revision)
			}
			listing.Member = m.ID
			l.listings = append(l.listings, listing)
			h, err := conn.HashKV(ctx, &pb.HashKVRequest{Revision: revision})
			if err == nil {
				hashes = append(hashes, check.V3Hash{Member: m.Name, Revision: revision, Compacted: h.CompactRevision, Hash: h.Hash})
			}
			return err
		}
		err := l.driver.Retry(ctx, harness.HealTimeout, func(ctx context.Context) error {
			c.member, c.timeout = m.ID, harness.HealTimeout
			return c.call(ctx, read)
		})
		if c.close(); err != nil {
			return fmt.Errorf("v3 listing and hash of %s: %w", m.Name, err)
		}
	}
	found, pairs := check.V3Hashes(hashes)
	l.driver.Report.Violate(found...)
	if l.driver.Report.Count("v3 HashKV pairs", pairs); pairs == 0 && len(hashes) > 1 {
		l.driver.Report.MarkInconclusive("no two members have the same compaction: %+v", hashes)
	}
	return nil
}

// checkHistory runs the checks that need no cluster. All clients have ended.
func (l *v3Load) checkHistory() {
	report := l.driver.Report
	watches := l.shortWatches
	for _, w := range l.watchers {
		watches = append(watches, &w.V3Watch)
	}
	l.driver.SaveJSONOnFailure("v3", map[string]any{
		"txns": l.txns, "watches": watches, "leases": l.leases, "listings": l.listings, "revocations": l.revocations,
	})
	l.txns = slices.DeleteFunc(slices.Clone(l.txns), func(t *history.Txn) bool { // the log has no earlier round
		return t.Stale && t.Outcome == history.OK && t.Revision < l.driver.base.revision
	})
	log, found := check.NewV3Log(&l.watchers[0].V3Watch)
	report.Violate(found...)
	report.Violate(log.Txns(l.txns)...)
	report.Violate(check.V3RealTime(l.txns)...)
	found, conclusive := log.Linearizable(l.txns, searchTimeout)
	if report.Violate(found...); !conclusive {
		report.MarkInconclusive("no linearization of v3 was found or excluded within %v", searchTimeout)
	}
	for _, listing := range l.listings {
		report.Violate(log.Listing(listing)...)
	}
	progress := 0
	for _, w := range watches {
		report.Violate(log.Watch(w)...)
		report.Violate(check.PreviousKeys(w, l.compacted)...)
		progress += len(slices.DeleteFunc(slices.Clone(w.Responses), func(r history.WatchResponse) bool { return len(r.Changes) > 0 }))
	}
	report.Violate(check.Compactions(l.compactions)...)
	bounds := check.Bounds{Late: cmp.Or(l.options.MaxLate, l.driver.Allow(harness.HealTimeout)), Drift: l.options.Drift}
	found, expired := log.Leases(l.leases, log.Times(l.txns, watches), bounds)
	report.Violate(found...)
	if l.driver.Config.Kind == procs.Witan { // etcd gives every lease its full TTL again after an election
		report.Violate(check.Countdown(l.countdown)...)
	}
	found, held := log.Locks(v3Queues, l.claims)
	report.Violate(found...)
	l.checkRevocations()

	acknowledged := 0
	for _, t := range l.txns {
		if report.CountOp(t.Outcome); t.Outcome == history.OK {
			acknowledged++
		}
	}
	for what, n := range map[string]int{"v3 operations": acknowledged, "v3 events": log.Len(), "v3 progress reports": progress, "v3 locks held": held} {
		if report.Count(what, n); n == 0 {
			report.MarkInconclusive("there were no %s", what)
		}
	}
	report.Count("v3 compactions", len(l.compactions)) // a short run may have none of these
	report.Count("v3 leases expired", expired)
	report.Count("v3 times to live", len(l.countdown))
}

// LeasesKept returns how many leases of the v3 workload were granted before a span and renewed after it.
// The workload must have stopped.
func (d *Driver) LeasesKept(s Span) (kept int) {
	for _, lease := range d.v3.leases {
		if lease.Granted < s.Begin && lease.Renewed > s.End {
			kept++
		}
	}
	return kept
}

// StopV3 stops the clients of the v3 workload, if there is one. Its watchers go on.
func (d *Driver) StopV3() {
	if d.v3 != nil {
		d.v3.Stop()
	}
}
