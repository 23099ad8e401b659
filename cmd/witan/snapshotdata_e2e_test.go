//go:build e2e

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// This file has the content of the snapshots in snapshot_e2e_test.go, and compares it after a restore.

const (
	rootPassword, appPassword = "root's", "app's"
	snapshotLeases            = 10
	snapshotTTL               = 36_000
)

// fillV3 leaves the given number of keys, which were not written in their order. Some have leases, some have
// several versions, and some were deleted and came back. A compaction lies in the middle of that history.
func fillV3(t *testing.T, c *clientv3.Client, keys int) {
	t.Helper()
	ctx := testContext(t)
	poll.Until(t, "v3 is served", func() bool { _, err := c.Get(ctx, "any"); return err == nil })
	var leases []clientv3.LeaseID
	for i := range int64(snapshotLeases) {
		leases = append(leases, valueOf(c.Grant(ctx, snapshotTTL+i))(t).ID)
	}
	name := func(i int) string { return fmt.Sprintf("/app/%08x\xff", uint32(i)*2654435761) }
	write := func(i int) clientv3.Op {
		lease := clientv3.NoLease
		if i%7 == 0 {
			lease = leases[i%snapshotLeases]
		}
		return clientv3.OpPut(name(i), fmt.Sprintf("%0*d", *snapshotValueBytes, i), clientv3.WithLease(lease))
	}
	rewrite := func(i int) clientv3.Op { return clientv3.OpPut(name(i), "changed") }
	remove := func(i int) clientv3.Op { return clientv3.OpDelete(name(i)) }
	// apply changes every step-th key from first up to end, and returns the revision.
	apply := func(op func(int) clientv3.Op, first, end, step int) (revision int64) {
		var ops []clientv3.Op
		for i := first; i < end; i += step {
			ops = append(ops, op(i))
		}
		for batch := range slices.Chunk(ops, 128) {
			revision = valueOf(c.Txn(ctx).Then(batch...).Commit())(t).Header.Revision
		}
		return revision
	}
	apply(write, 0, keys+200, 1)
	apply(rewrite, 0, keys, 50)
	valueOf(c.Compact(ctx, apply(remove, keys, keys+100, 1)))(t)
	apply(rewrite, 0, keys, 75)
	apply(remove, 1, keys, 100)
	apply(write, 1, keys, 100)
	apply(remove, keys+100, keys+200, 1)
}

// addUsersV3 adds three users and a role, and enables auth.
func addUsersV3(t *testing.T, c *clientv3.Client) {
	t.Helper()
	ctx := testContext(t)
	valueOf(c.UserAdd(ctx, "root", rootPassword))(t)
	valueOf(c.UserGrantRole(ctx, "root", "root"))(t)
	valueOf(c.UserAdd(ctx, "app", appPassword))(t)
	valueOf(c.UserAddWithOptions(ctx, "by certificate", "", &clientv3.UserAddOptions{NoPassword: true}))(t)
	valueOf(c.RoleAdd(ctx, "reader"))(t)
	valueOf(c.RoleGrantPermission(ctx, "reader", "/app/", "/app0", clientv3.PermissionType(clientv3.PermRead)))(t)
	valueOf(c.RoleGrantPermission(ctx, "reader", "own", "", clientv3.PermissionType(clientv3.PermReadWrite)))(t)
	valueOf(c.UserGrantRole(ctx, "app", "reader"))(t)
	valueOf(c.AuthEnable(ctx))(t)
}

// checkRestoredV3 compares a restored member with the one that the snapshot is from.
func checkRestoredV3(t *testing.T, oldURL, restoredURL string) {
	t.Helper()
	checkRestoredAbove(t, oldURL, restoredURL, offline.DefaultIndexBump)
}

// checkRestoredAbove is checkRestoredV3 for a server whose revision is at least gap above the old one, or equal if gap is 0.
func checkRestoredAbove(t *testing.T, oldURL, restoredURL string, gap int64) {
	t.Helper()
	old, restored := dialV3(t, oldURL, "root", rootPassword), dialV3(t, restoredURL, "root", rootPassword)
	revision := compareKeys(t, old, restored)
	compareLeases(t, old, restored)

	ctx := testContext(t)
	first := valueOf(restored.Get(ctx, "k"))(t).Header.Revision
	if first < revision+gap || gap == 0 && first != revision {
		t.Errorf("revision %d follows %d", first, revision)
	}
	if _, err := restored.Get(ctx, "k", clientv3.WithRev(min(revision, first-1))); !errors.Is(err, rpctypes.ErrCompacted) {
		t.Errorf("a read from before: %v", err)
	}
	if r := <-restored.Watch(ctx, "k", clientv3.WithRev(revision+gap-1)); r.CompactRevision != first {
		t.Errorf("a watch from before: %+v", r)
	}

	app := dialV3(t, restoredURL, "app", appPassword)
	valueOf(app.Get(ctx, "/app/", clientv3.WithPrefix(), clientv3.WithLimit(1)))(t)
	if got := valueOf(app.Put(ctx, "own", "v"))(t).Header.Revision; got != first+1 {
		t.Errorf("the first change has the revision %d, want %d", got, first+1)
	}
	if _, err := app.Put(ctx, "/app/new", "v"); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Errorf("a write without permission: %v", err)
	}
	nobody := dialV3(t, restoredURL, "", "")
	if _, err := nobody.Get(ctx, "own"); !errors.Is(err, rpctypes.ErrUserEmpty) {
		t.Errorf("a read without a user: %v", err)
	}
	for user, password := range map[string]string{"app": rootPassword, "by certificate": ""} {
		if _, err := nobody.Authenticate(ctx, user, password); err == nil || !strings.Contains(err.Error(), "authentication failed") {
			t.Errorf("%s logs in with %q: %v", user, password, err)
		}
	}
}

// compareKeys compares all keys with their values, revisions, versions and leases, and returns the old revision.
func compareKeys(t *testing.T, old, restored *clientv3.Client) int64 {
	t.Helper()
	ctx, compared := testContext(t), 0
	page := []clientv3.OpOption{clientv3.WithFromKey(), clientv3.WithLimit(20_000)}
	for from := "\x00"; ; {
		want, got := valueOf(old.Get(ctx, from, page...))(t), valueOf(restored.Get(ctx, from, page...))(t)
		if len(got.Kvs) != len(want.Kvs) || got.More != want.More {
			t.Fatalf("from %q on there are %d keys, want %d", from, got.Count, want.Count)
		}
		for i, kv := range want.Kvs {
			if from = string(kv.Key) + "\x00"; !proto.Equal(got.Kvs[i], kv) {
				t.Fatalf("got %v, want %v", got.Kvs[i], kv)
			}
		}
		if compared += len(want.Kvs); !want.More {
			t.Logf("%d keys are equal", compared)
			return want.Header.Revision
		}
	}
}

func compareLeases(t *testing.T, old, restored *clientv3.Client) {
	t.Helper()
	ctx := testContext(t)
	if n := len(valueOf(restored.Leases(ctx))(t).Leases); n != snapshotLeases {
		t.Errorf("there are %d leases", n)
	}
	for _, l := range valueOf(old.Leases(ctx))(t).Leases {
		want := valueOf(old.TimeToLive(ctx, l.ID, clientv3.WithAttachedKeys()))(t)
		got := valueOf(restored.TimeToLive(ctx, l.ID, clientv3.WithAttachedKeys()))(t)
		if got.GrantedTTL != want.GrantedTTL || got.TTL < snapshotTTL/2 || len(got.Keys) != len(want.Keys) {
			t.Errorf("lease %x has %d of %d seconds and %d keys, want %d seconds and %d keys", l.ID, got.TTL, got.GrantedTTL, len(got.Keys), want.GrantedTTL, len(want.Keys))
		}
	}
}
