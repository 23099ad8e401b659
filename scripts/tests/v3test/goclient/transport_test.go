package goclient

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// tour makes each kind of call once: unary, streams in one and in both directions, large messages, and errors.
func tour(t *testing.T, c *clientv3.Client) {
	ctx := servers.Context(t)
	events := c.Watch(clientv3.WithRequireLeader(ctx), "/a", clientv3.WithCreatedNotify())
	if first := <-events; !first.Created {
		t.Fatalf("the watch begins with %+v, %v", first, first.Err())
	}
	large := strings.Repeat("x", 1<<20+1<<18)
	s := session(t, c)
	must(c.Put(ctx, "/a", large, clientv3.WithLease(s.Lease())))(t)
	if got := <-events; len(got.Events) != 1 || string(got.Events[0].Kv.Value) != large {
		t.Fatalf("the watch got %d events, %v", len(got.Events), got.Err())
	}
	streamed := must(clientv3.GetStreamToGetResponse(must(c.GetStream(ctx, "/", clientv3.WithPrefix()))(t)))(t)
	if streamed.Count != 1 || string(streamed.Kvs[0].Value) != large {
		t.Fatalf("the stream has %d keys", streamed.Count)
	}
	must(c.KeepAliveOnce(ctx, s.Lease()))(t)
	check(t, concurrency.NewMutex(s, "/lock").Lock(ctx))
	if _, err := c.Get(ctx, "/a", clientv3.WithRev(1000)); !errors.Is(err, rpctypes.ErrFutureRev) {
		t.Errorf("a read of the future: %v", err)
	}
	if _, err := c.Put(ctx, "/a", large+large[:1<<19]); !errors.Is(err, rpctypes.ErrRequestTooLarge) {
		t.Errorf("a put of 1.75 MiB: %v", err)
	}
	check(t, s.Close())
	if got := <-events; len(got.Events) != 1 || got.Events[0].Type != clientv3.EventTypeDelete {
		t.Fatalf("after the end of the lease the watch got %v, %v", got.Events, got.Err())
	}
}

func TestPlainConnection(t *testing.T) {
	_, c := single(t)
	tour(t, c)
}

func TestTLS(t *testing.T) {
	t.Parallel()
	tour(t, servers.Client(t, servers.Endpoints(servers.StartTLS(t, 1))...))
}

func TestGateway(t *testing.T) {
	t.Parallel()
	tour(t, servers.Client(t, servers.StartGateway(t, servers.Start(t, 3))))
}

// Members stop and start in turn. The client must reopen its watch and its keep-alive stream, which it does only
// after some codes, and must get every event once.
func TestWatchAndSessionOutliveRestarts(t *testing.T) {
	t.Parallel()
	cluster, ctx := servers.Start(t, 3), servers.Context(t)
	c := servers.Client(t, cluster.Members[0].Client)
	check(t, c.Sync(ctx))
	if got := c.Endpoints(); len(got) != 3 {
		t.Fatalf("the client has found the members %v", got)
	}
	s := session(t, c)
	events := c.Watch(ctx, "/", clientv3.WithPrefix(), clientv3.WithRev(1))
	var keys []string
	create := func() {
		key := fmt.Sprint("/", len(keys))
		keys = append(keys, key)
		check(t, retry(ctx, func() error {
			_, err := c.Txn(ctx).If(clientv3.Compare(clientv3.Version(key), "=", 0)).
				Then(clientv3.OpPut(key, "", clientv3.WithLease(s.Lease()))).Commit()
			return err
		}))
	}
	for _, m := range cluster.Members {
		create()
		check(t, m.Stop())
		create()
		check(t, m.Start())
		check(t, m.ReadyV3(ctx))
	}
	for next := 0; next < len(keys); {
		got, open := <-events
		if !open || got.Err() != nil {
			t.Fatalf("the watch has ended before %s: %v", keys[next], got.Err())
		}
		for _, e := range got.Events {
			if string(e.Kv.Key) != keys[next] || e.Kv.ModRevision != int64(next)+2 {
				t.Fatalf("got %v, want %s at revision %d", e, keys[next], next+2)
			}
			next++
		}
	}
	select {
	case <-s.Done():
		t.Error("the session has ended")
	default:
	}
}

// A member without a quorum ends the watches that require a leader, and keeps the others.
func TestRequireLeader(t *testing.T) {
	t.Parallel()
	cluster, ctx := servers.Start(t, 2), servers.Context(t)
	c := servers.Client(t, cluster.Members[0].Client)
	must(c.Put(ctx, "/a", "before"))(t)
	strict := c.Watch(clientv3.WithRequireLeader(ctx), "/a", clientv3.WithCreatedNotify())
	patient := c.Watch(ctx, "/a", clientv3.WithCreatedNotify())
	<-strict
	<-patient
	check(t, cluster.Members[1].Kill())
	if got := <-strict; !errors.Is(got.Err(), rpctypes.ErrNoLeader) {
		t.Fatalf("the watch ended with %v", got.Err())
	}
	if _, err := c.Put(clientv3.WithRequireLeader(ctx), "/a", "never"); !errors.Is(err, rpctypes.ErrNoLeader) {
		t.Errorf("a put without a leader: %v", err)
	}
	expectValue(t, c, "/a", "before", clientv3.WithSerializable())
	check(t, cluster.Members[1].Start())
	check(t, cluster.ReadyV3(ctx))
	check(t, retry(ctx, func() error { _, err := c.Put(ctx, "/a", "after"); return err }))
	if got := <-patient; len(got.Events) == 0 || string(got.Events[0].Kv.Value) != "after" {
		t.Fatalf("the other watch got %v, %v", got.Events, got.Err())
	}
}
