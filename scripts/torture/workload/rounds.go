package workload

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// settleTime exceeds the time after which a member gives up on a request. A write of unknown outcome that
// took effect in the next round would count there as one that nobody has asked for.
const settleTime = 8 * time.Second

// position is a point in the histories of both APIs.
type position struct {
	index    uint64
	revision int64
}

// Next returns the driver for another run on the same cluster, with the options and tokens of d. The caller
// must call Empty, unless nothing was ever written.
func (d *Driver) Next(run *harness.Run) *Driver {
	suffix := fmt.Sprintf("-%x", run.Config.Seed)
	return &Driver{Run: run, Mutations: d.Mutations, V3: d.V3, Padding: d.Padding, Rest: d.Rest, tokens: d.tokens, suffix: suffix}
}

// Empty deletes all that earlier runs have left, so that the history of this one explains every key. Their
// clients have sent nothing since stopped, and the cluster must be healed.
func (d *Driver) Empty(ctx context.Context, stopped time.Duration) error {
	return d.Retry(ctx, harness.StartTimeout, func(ctx context.Context) error {
		if err := harness.Sleep(ctx, stopped+settleTime-d.Now()); err != nil {
			return err
		}
		err := d.emptyTree(ctx)
		if err == nil && d.Config.V3 {
			err = d.asRoot(ctx, d.emptyV3)
		}
		stopped = d.Now() // a deletion that has failed must settle too
		return err
	})
}

func (d *Driver) emptyTree(ctx context.Context) error {
	c := d.Endpoints.NewClient(d.ClientURLs()[0], harness.HealTimeout)
	defer c.Close()
	for dirs := useDirs; len(dirs) > 0; { // those may have only hidden keys, which no listing shows
		for _, dir := range dirs {
			a, err := c.Do(ctx, apiclient.Request{Method: http.MethodDelete, Key: "/" + dir, Form: url.Values{"recursive": {"true"}}})
			if apiclient.ReadOutcome(a, err) != history.OK { // it may be missing
				return errors.Join(fmt.Errorf("delete /%s: status %d: %s", dir, a.Status, a.Message), err)
			}
		}
		l, err := c.List(ctx, "/", true)
		if err != nil {
			return err
		}
		dirs = nil
		for key := range l.Nodes {
			if dir := history.Segment(key); !slices.Contains(dirs, dir) {
				dirs = append(dirs, dir)
			}
		}
	}
	return nil
}

// emptyV3 deletes the keys, the leases, and what the visitor may still do.
func (d *Driver) emptyV3(ctx context.Context, conn *apiclient.V3) error {
	leases, err := conn.LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
	if err != nil {
		return err
	}
	for _, lease := range leases.Leases {
		if _, err := conn.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease.ID}); apiclient.V3Outcome(err) == history.Unknown { // it may have expired
			return err
		}
	}
	if d.tokens != nil {
		if err := conn.ForbidAll(ctx, string(v3Visitor)); err != nil {
			return err
		}
	}
	key, end := apiclient.Prefix("")
	r, err := conn.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: key, RangeEnd: end})
	d.base.revision = r.GetHeader().GetRevision()
	return err
}
