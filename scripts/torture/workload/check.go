package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// searchTimeout bounds the search for a linearization.
const searchTimeout = 60 * time.Second

// A run outside these limits is inconclusive.
const (
	minOpsPerSecond = 20   // successful operations
	maxUnknownShare = 0.20 // of all operations
)

// Check heals the cluster, reads its final state and runs all checks on the history. The writers
// must have stopped. loadTime is how long they ran, and sets the number of operations that a
// conclusive run needs.
func (d *Driver) Check(ctx context.Context, watchers []*Watcher, loadTime time.Duration) error {
	if err := d.Subject.Heal(ctx); err != nil {
		return d.NotHealed(ctx, err)
	}
	if err := d.CheckV3(ctx); err != nil {
		return err
	}
	if d.uses != nil {
		if err := d.uses.drain(ctx); err != nil {
			return d.NotHealed(ctx, err)
		}
	}
	m := d.markerClient(endMarkerID)
	defer m.Close()
	if _, err := d.writeMarkers(ctx, m, "healed"); err != nil {
		return d.NotHealed(ctx, err)
	}
	listings, err := d.listings(ctx)
	if err != nil {
		return d.NotHealed(ctx, err)
	}
	upto, err := d.writeMarkers(ctx, m, "read")
	if err != nil {
		return d.NotHealed(ctx, err)
	}
	d.CheckReplicas(ctx)
	sequences := d.sequences(ctx, watchers, upto)
	d.checkEnoughOps(d.History.Ops(), loadTime)
	d.checkHistory(listings, sequences, upto)
	return nil
}

// AwaitWrites waits until every directory of the Mix has accepted a write, and the v3 API too. It fails
// after harness.HealTimeout.
func (d *Driver) AwaitWrites(ctx context.Context) error {
	c := d.markerClient(firstQuiesceID + d.quiesces) // a new ID keeps the values unique
	defer c.Close()
	d.quiesces++
	_, err := d.writeMarkers(ctx, c, "quiesced")
	if err == nil && d.v3 != nil {
		_, err = d.v3.mark(ctx)
	}
	return err
}

// markerClient returns a client for the writes that mark the phases of a run.
func (d *Driver) markerClient(id int) *Client { return d.NewClient(id, 0, false) }

// writeMarkers writes a key into every directory of the Mix. It returns the highest index, which is
// above that of every write acknowledged earlier.
func (d *Driver) writeMarkers(ctx context.Context, m *Client, name string) (uint64, error) {
	begin := time.Now()
	var highest uint64
	for i := range mixDirs {
		m.seen = max(d.History.Highest(), highest)
		if d.Config.Kind == procs.Etcd {
			m.seen = 0
		}
		op, err := m.SetWithRetry(ctx, fmt.Sprintf("/dir%d/%s", i, name), d.Allow(harness.HealTimeout)-time.Since(begin))
		if err != nil {
			return 0, err
		}
		highest = max(highest, op.Index)
	}
	return highest, nil
}

// listings reads the whole tree by quorum through every member.
func (d *Driver) listings(ctx context.Context) ([]history.Listing, error) {
	var out []history.Listing
	for _, url := range d.ClientURLs() {
		c := d.Endpoints.NewClient(url, harness.HealTimeout)
		err := d.Retry(ctx, harness.HealTimeout, func(ctx context.Context) error {
			at := d.Now()
			l, err := c.List(ctx, "/", true)
			if l.At = at; err == nil {
				out = append(out, l)
			}
			return err
		})
		c.Close()
		if err != nil {
			return nil, fmt.Errorf("quorum listing through %s: %w", url, err)
		}
	}
	return out, nil
}

// sequences waits until the watchers reach upto and returns their events, leaving out watchers
// whose history was cleared. That is a violation for witan only, because etcd keeps too few events.
func (d *Driver) sequences(ctx context.Context, watchers []*Watcher, upto uint64) []check.Sequence {
	var out []check.Sequence
	for _, w := range watchers {
		err := w.awaitIndex(ctx, upto, d.Allow(harness.ConvergeTimeout))
		s := w.Sequence()
		d.Report.Count("events", len(s.Events))
		switch {
		case len(s.Gaps) > 0:
			d.Report.Count("401", len(s.Gaps))
			if d.Config.Kind == procs.Witan {
				d.Report.Violate(check.Violation{Check: "watch", Detail: "history cleared: " + s.Gaps[0]})
			}
		case err != nil:
			d.Report.Violate(check.Violation{Check: "watch", Detail: err.Error()})
			out = append(out, s)
		default:
			out = append(out, s)
		}
	}
	return out
}

// checkHistory runs the checks that need no cluster.
func (d *Driver) checkHistory(listings []history.Listing, sequences []check.Sequence, upto uint64) {
	d.SaveJSONOnFailure("listings", listings)
	d.SaveJSONOnFailure("events", sequences)
	ops, order := d.History.Ops(), check.OrderOf(d.Config.Groups)
	d.Report.Violate(check.Unique(ops)...)
	d.Report.Violate(check.InOrderNames(ops, order)...)
	d.Report.Violate(check.Connections(ops, order)...)
	d.Report.Violate(check.OwnWrites(ops)...)
	d.Report.Violate(check.Authorized(ops)...)
	if d.uses != nil {
		d.uses.check(listings[0])
	}
	for _, l := range listings {
		d.Report.Violate(check.Durable(ops, l, recorded)...)
		d.Report.Count("listed", len(l.Nodes))
	}
	if len(sequences) == 0 {
		d.checkLinearizable(ops)
		d.Report.MarkInconclusive("no watcher has a complete log")
		d.Report.Violate(check.RealTime(ops, order)...)
		return
	}
	d.Report.Violate(check.Sequences(sequences, upto)...)
	log := check.NewLog(slices.DeleteFunc(slices.Clone(sequences[0].Events), func(e history.Event) bool { return !recorded(e.Key) }))
	ops = log.Happened(log.Resolve(ops))
	d.checkLinearizable(ops)
	d.Report.Violate(check.RealTime(ops, order)...)
	d.Report.Violate(log.Writes(ops)...)
	d.Report.Violate(log.Chains(ops)...)
	if d.batches != nil {
		d.batches.check(log)
	}
	if d.locks != nil {
		d.locks.check(ops, log)
	}
	d.Report.Violate(log.QuorumReads(ops, order)...)
	if d.randomWatchers != nil {
		d.randomWatchers.Stop()
		found, compared := check.NewLog(sequences[0].Events).ShortWatches(d.randomWatchers.watches)
		d.Report.Violate(found...)
		d.Report.Count("events of random watches", compared)
		if compared == 0 {
			d.Report.MarkInconclusive("no random watcher received an event")
		}
	}
	for _, l := range listings {
		d.Report.Violate(log.Listing(l, recorded)...)
	}
}

func (d *Driver) checkLinearizable(ops []*history.Op) {
	found, conclusive := check.Linearizable(ops, searchTimeout)
	d.Report.Violate(found...)
	if !conclusive {
		d.Report.MarkInconclusive("no linearization was found or excluded within %v", searchTimeout)
	}
}

func (d *Driver) checkEnoughOps(ops []*history.Op, loadTime time.Duration) {
	ok, unknown := 0, 0
	for _, op := range ops {
		switch op.Outcome {
		case history.OK:
			ok++
		case history.Unknown:
			unknown++
		case history.Fail:
		}
	}
	if need := minOpsPerSecond * loadTime.Seconds(); float64(ok) < need {
		d.Report.MarkInconclusive("%d operations succeeded, fewer than %.0f", ok, need)
	}
	if float64(unknown) > maxUnknownShare*float64(len(ops)) {
		d.Report.MarkInconclusive("%d of %d operations have an unknown outcome", unknown, len(ops))
	}
}

// allKeys tells a check that the history covers every key.
func allKeys(string) bool { return true }
