package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

const (
	revocationPause = 700 * time.Millisecond // before a grant, and before its revocation
	visitInterval   = 150 * time.Millisecond // between two requests of a visitor
	// visitTime outlasts a pause or a partition, because a member that catches up may apply a write before it
	// learns of the revocation.
	visitTime = 10 * time.Second
)

// runRevoker grants the visitor one new prefix after another and revokes it again, until ctx ends.
// Meanwhile the visitor reads, writes and watches there through every member.
func (l *v3Load) runRevoker(ctx context.Context, c *v3Client) {
	c.timeout = 3 * time.Second // while a member is down, a change waits until that one's lease has expired
	for n := 0; harness.Sleep(ctx, revocationPause) == nil; n++ {
		r := &history.Revocation{
			Prefix: fmt.Sprintf("%s%d-%d/", v3Revoked, l.firstRevision(), n),
			Sent:   history.Never, Revoked: history.Never, Writes: map[string]time.Duration{},
		}
		c.moveOn()
		// A grant is sent once, and nothing is checked if it fails: it may take effect after the revocation.
		if c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error {
			return conn.Permit(ctx, string(v3Visitor), authpb.Permission_READWRITE, r.Prefix)
		}) == nil {
			r.Granted = c.now()
			l.observe(func() { l.revocations = append(l.revocations, r) })
			l.startVisitors(ctx, r)
			_ = harness.Sleep(ctx, revocationPause)
			c.writeUnder(ctx, r)
		}
		c.revokePermission(ctx, r)
		c.writeUnder(ctx, r)
	}
}

// revokePermission tries until the permission is gone or ctx ends. Only a plain success counts as an
// acknowledgement: an attempt that finds the permission gone has not waited for the other members.
func (c *v3Client) revokePermission(ctx context.Context, r *history.Revocation) {
	c.load.observe(func() { r.Sent = c.now() })
	for {
		err := c.call(ctx, func(ctx context.Context, conn *apiclient.V3) error { return c.forbid(ctx, conn, r.Prefix) })
		if err == nil {
			c.load.observe(func() { r.Revoked = c.now() })
		}
		if err == nil || errors.Is(err, rpctypes.ErrGRPCPermissionNotGranted) || harness.Sleep(ctx, c.load.driver.redialPause()) != nil {
			return
		}
	}
}

// writeUnder makes an event for the visitor's watches.
func (c *v3Client) writeUnder(ctx context.Context, r *history.Revocation) {
	put := c.put(r.Prefix+"news", 0)
	c.load.observe(func() { r.Writes[put.Value] = c.now() })
	c.do(ctx, &history.Txn{Puts: []history.KV{put}})
}

// startVisitors starts a watcher and another client on each member.
func (l *v3Load) startVisitors(ctx context.Context, r *history.Revocation) {
	for member := range l.driver.Config.Members {
		for _, visit := range []func(context.Context, *v3Client, *history.Revocation){watchAsVisitor, askAsVisitor} {
			c := l.newClient(v3Visitor)
			c.member = member
			l.done.Go(func() {
				defer c.close()
				ctx, cancel := context.WithTimeout(ctx, visitTime)
				defer cancel()
				visit(ctx, c, r)
			})
		}
	}
}

// watchAsVisitor records the events of one watch, until the member ends it or ctx ends.
func watchAsVisitor(ctx context.Context, c *v3Client, r *history.Revocation) {
	_ = c.call(ctx, func(_ context.Context, conn *apiclient.V3) error { // only its events matter
		return conn.Follow(ctx, r.Prefix, 0, func(got history.WatchResponse) bool {
			if got.Member, got.At = c.member, c.now(); len(got.Changes) > 0 {
				c.load.observe(func() { r.Events = append(r.Events, got) })
			}
			return true
		})
	})
}

// askAsVisitor sends requests to one member, until that denies one after the revocation or ctx ends. Most
// are serializable reads, which a member could answer while it is cut off.
func askAsVisitor(ctx context.Context, c *v3Client, r *history.Revocation) {
	for member, over := c.member, false; !over && harness.Sleep(ctx, visitInterval) == nil; c.member = member {
		t := &history.Txn{Reads: []string{r.Prefix + "news"}, Stale: true}
		if c.rng.IntN(4) == 0 {
			t = &history.Txn{Puts: []history.KV{c.put(r.Prefix+"visit", 0)}}
		}
		if err := c.record(ctx, t); err == nil || apiclient.Denied(err) {
			c.load.observe(func() {
				r.Attempts = append(r.Attempts, history.Attempt{Member: member, Call: t.Call, Return: t.Return, Served: err == nil})
				over = err != nil && t.Call > r.Revoked
			})
		}
	}
}

// AwaitRevocation lets the v3 workload of a run with users go on until a request has followed a revocation.
func (d *Driver) AwaitRevocation(ctx context.Context) {
	if d.v3 == nil || d.tokens == nil {
		return
	}
	_ = d.Retry(ctx, harness.ConvergeTimeout, func(context.Context) (err error) { // checkRevocations reports a failure
		d.v3.observe(func() {
			if _, denied := check.Revocations(d.v3.revocations); denied == 0 {
				err = errMissing
			}
		})
		return err
	})
}

// checkRevocations does nothing in a run without users.
func (l *v3Load) checkRevocations() {
	if l.driver.tokens == nil {
		return
	}
	report := l.driver.Report
	found, denied := check.Revocations(l.revocations)
	report.Violate(found...)
	for _, r := range l.revocations {
		report.Count("v3 events before a revocation", len(r.Events))
	}
	if report.Count("v3 requests denied after a revocation", denied); denied == 0 {
		report.MarkInconclusive("no request followed a revocation")
	}
}
