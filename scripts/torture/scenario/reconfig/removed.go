package reconfig

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// expectExit checks that a removed member exits by itself within limit, with status 0.
func (o *operator) expectExit(ctx context.Context, m *procs.Member, limit time.Duration) error {
	begin := time.Now()
	soon, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	status, err := m.WaitExit(soon)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		o.Report.Violatef("removed", "%s was removed and still ran %v later", m.Name, limit)
		return m.Kill()
	}
	if status != 0 {
		o.Report.Violatef("removed", "%s was removed and ended with status %d", m.Name, status)
	}
	o.Report.MaxFigure("removed member ended after, worst s", time.Since(begin).Seconds())
	return nil
}

// expectStillRemoved starts a removed member on its old data. It must log that it was removed, and
// exit.
func (o *operator) expectStillRemoved(ctx context.Context, m *procs.Member) error {
	return o.expectRejected(ctx, m, "removed from the cluster")
}

// expectRejected starts a member that the cluster must reject. It must log one of the texts and
// exit by itself.
func (o *operator) expectRejected(ctx context.Context, m *procs.Member, texts ...string) error {
	tail, err := m.Tail()
	if err != nil {
		return err
	}
	o.poller.Restarted(m.ID)
	if err := m.Start(); err != nil {
		return err
	}
	soon, cancel := context.WithTimeout(ctx, o.rejectTimeout)
	defer cancel()
	status, err := m.WaitExit(soon)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		o.Report.Violatef("removed", "%s must not come back and still ran after %v", m.Name, o.rejectTimeout)
		return m.Kill()
	}
	lines, err := tail.Lines()
	if err != nil {
		return err
	}
	for _, l := range slices.Backward(lines) {
		if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(l, text) }) {
			o.Logf("  %s is rejected (status %d): %s", m.Name, status, l)
			o.Report.Count("restarts rejected", 1)
			return nil
		}
	}
	o.Report.Violate(check.Violation{
		Check:    "removed",
		Detail:   fmt.Sprintf("%s exited with status %d without logging %q", m.Name, status, texts),
		Evidence: lines[max(0, len(lines)-5):],
	})
	return nil
}

// expectGone asks every member to remove id again. Each must soon answer 410 Gone.
func (o *operator) expectGone(ctx context.Context, id string) error {
	soon, cancel := context.WithTimeout(ctx, o.propagateTimeout)
	defer cancel()
	for _, m := range o.Cluster.Members {
		for m.Running() && o.ids[m] != "" {
			v, err := harness.Admin(m).Remove(soon, id)
			if err == nil && v.Status == http.StatusGone {
				o.Report.Count("removed ids answered 410", 1)
				break
			}
			if harness.Sleep(soon, 50*time.Millisecond) != nil {
				if ctx.Err() != nil {
					return ctx.Err()
				}
				o.Report.Violatef("removed", "%s answers %v (%v) for the removed id %s", m.Name, v, err, id)
				break
			}
		}
	}
	return nil
}
