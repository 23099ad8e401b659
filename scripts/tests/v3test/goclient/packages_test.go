package goclient

import (
	"fmt"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/leasing"
	"go.etcd.io/etcd/client/v3/mirror"
	"go.etcd.io/etcd/client/v3/namespace"
	"go.etcd.io/etcd/client/v3/ordering"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

func expectValue(t *testing.T, kv clientv3.KV, key, want string, options ...clientv3.OpOption) {
	t.Helper()
	got := must(kv.Get(servers.Context(t), key, options...))(t)
	if len(got.Kvs) != 1 || string(got.Kvs[0].Value) != want {
		t.Fatalf("get %s: %v, want %q", key, got.Kvs, want)
	}
}

// A leasing client caches what it has read, until a writer makes it give the key up.
func TestLeasing(t *testing.T) {
	ctx, c := single(t)
	var kvs [2]clientv3.KV
	for i := range kvs {
		kv, stop, err := leasing.NewKV(c, "/leases/")
		check(t, err)
		t.Cleanup(stop)
		kvs[i] = kv
	}
	for i := range 6 {
		must(kvs[i%2].Put(ctx, "/a", fmt.Sprint(i)))(t)
		expectValue(t, kvs[1-i%2], "/a", fmt.Sprint(i))
		if i == 0 { // later a client waits a while before it takes a key again
			awaitKeys(t, c, "/leases/", 1)
		}
	}
	txn := must(kvs[1].Txn(ctx).If(clientv3.Compare(clientv3.Value("/a"), "=", "5")).
		Then(clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("/a", "inner")}, nil)).Commit())(t)
	if !txn.Succeeded {
		t.Fatal("the transaction took the wrong branch")
	}
	expectValue(t, kvs[0], "/a", "inner")
	if deleted := must(kvs[1].Delete(ctx, "/a", clientv3.WithPrefix()))(t); deleted.Deleted != 1 {
		t.Fatalf("deleted %d keys, want 1", deleted.Deleted)
	}
	if got := must(kvs[0].Get(ctx, "/a"))(t); len(got.Kvs) != 0 {
		t.Fatalf("the cache still has %v", got.Kvs)
	}
}

func TestNamespace(t *testing.T) {
	ctx, c := single(t)
	kv, lease := namespace.NewKV(c.KV, "app/"), namespace.NewLease(c.Lease, "app/")
	events := namespace.NewWatcher(c.Watcher, "app/").Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(1))
	id := must(lease.Grant(ctx, 600))(t).ID
	must(c.Put(ctx, "app0", "outside", clientv3.WithLease(id)))(t)
	must(kv.Put(ctx, "a", "inside", clientv3.WithLease(id)))(t)
	expectValue(t, c, "app/a", "inside")
	expectValue(t, kv, "", "inside", clientv3.WithFromKey())
	if got := <-events; len(got.Events) != 1 || string(got.Events[0].Kv.Key) != "a" {
		t.Errorf("the watch got %v, %v", got.Events, got.Err())
	}
	if got := must(lease.TimeToLive(ctx, id, clientv3.WithAttachedKeys()))(t); len(got.Keys) != 1 || string(got.Keys[0]) != "a" {
		t.Errorf("the lease has the keys %q", got.Keys)
	}
}

// A mirror reads pages at one revision, and then the changes after it.
func TestMirror(t *testing.T) {
	ctx, c := single(t)
	const keys, batch = 2500, 100 // a page has 1,000
	var revision int64
	for from := 0; from < keys; from += batch {
		var puts []clientv3.Op
		for i := range batch {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("/m/%04d", from+i), "old"))
		}
		revision = must(c.Txn(ctx).Then(puts...).Commit())(t).Header.Revision
	}
	must(c.Delete(ctx, "/m/", clientv3.WithPrefix()))(t)
	syncer := mirror.NewSyncer(c, "/m/", revision)
	pages, failed := syncer.SyncBase(ctx)
	n := 0
	for page := range pages {
		for _, kv := range page.Kvs {
			if want := fmt.Sprintf("/m/%04d", n); string(kv.Key) != want || string(kv.Value) != "old" {
				t.Fatalf("got %v, want %s", kv, want)
			}
			n++
		}
	}
	check(t, <-failed)
	if changes := <-syncer.SyncUpdates(ctx); n != keys || len(changes.Events) != keys {
		t.Errorf("%d keys, then %d deletes in one response (%v); want %d", n, len(changes.Events), changes.Err(), keys)
	}
}

// The ordering package rejects an answer that is older than one before it. It goes by the header's revision.
func TestOrdering(t *testing.T) {
	t.Parallel()
	cluster, ctx := servers.Start(t, 3), servers.Context(t)
	c := servers.Client(t, servers.Endpoints(cluster)...) // it takes the members in turn
	violations := 0
	kv := ordering.NewKV(c.KV, func(clientv3.Op, clientv3.OpResponse, int64) error { violations++; return nil })
	for i := range 30 {
		must(kv.Put(ctx, "/a", fmt.Sprint(i)))(t)
		before := violations
		expectValue(t, kv, "/a", fmt.Sprint(i))
		if violations != before {
			t.Fatal("a linearizable read went back in time")
		}
		expectValue(t, kv, "/a", fmt.Sprint(i), clientv3.WithSerializable())
	}
}
