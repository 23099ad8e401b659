package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/store"
)

// requestsOf returns one request of each kind that needs a leader. The v2 writes go to four directories, which
// are in different groups if there are several.
func requestsOf(t *testing.T, n *cluster.Node) map[string]func(context.Context) error {
	t.Helper()
	space := nodetest.Space(t, n)
	lease, err := space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: 600})
	if err != nil {
		t.Fatal(err)
	}
	mustDo(t, n, withTTL("/held", 600, false))
	var written, read int
	keyOf := func(i int) store.Key { return store.ParseKey(fmt.Sprintf("/d%d/%d-%d", i%4, lease.ID, i)) }
	t.Cleanup(func() {
		if written == 0 {
			t.Error("the client has written nothing")
		}
	})
	return map[string]func(context.Context) error{
		"v2 write": func(ctx context.Context) error { // creating a key twice would fail
			_, err := n.Do(ctx, store.Command{Op: store.OpCreate, Key: keyOf(written)}, 0)
			written++
			return err
		},
		"v2 read": func(ctx context.Context) error {
			_, err := n.Get(ctx, cluster.Read{Key: keyOf(read), Quorum: true})
			read++
			if _, missing := errors.AsType[*store.Error](err); missing {
				return nil
			}
			return err
		},
		"v2 refresh": func(ctx context.Context) error {
			_, err := n.Do(ctx, withTTL("/held", 600, true), 0)
			return err
		},
		"v3 write": func(ctx context.Context) error {
			_, err := space.Put(ctx, &pb.PutRequest{Key: []byte("k")})
			return err
		},
		"v3 read": func(ctx context.Context) error {
			_, err := space.Range(ctx, &pb.RangeRequest{Key: []byte("k")}, nil)
			return err
		},
		"v3 renewal": func(ctx context.Context) error {
			_, err := space.LeaseKeepAlive(ctx, lease.ID)
			return err
		},
		"read of members and users": func(ctx context.Context) error {
			_, err := n.CurrentMembers(ctx)
			return err
		},
	}
}

// expectStalls calls fault while clients use the members. No request may fail, or take longer than limit in
// simulated time.
func expectStalls(t *testing.T, limit time.Duration, members []*cluster.Node, fault func()) {
	t.Helper()
	running, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for _, n := range members {
		name := n.Status().Name
		for kind, request := range requestsOf(t, n) {
			clients.Go(func() {
				var longest time.Duration
				for ; running.Err() == nil; time.Sleep(20 * time.Millisecond) {
					began := time.Now()
					if err := request(t.Context()); err != nil {
						t.Errorf("%s at %s: %v", kind, name, err)
					}
					longest = max(longest, time.Since(began))
				}
				if longest > limit {
					t.Errorf("%s at %s took %v, want at most %v", kind, name, longest, limit)
				}
			})
		}
	}
	time.Sleep(50 * time.Millisecond)
	fault()
	time.Sleep(200 * time.Millisecond)
}
