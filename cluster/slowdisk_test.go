package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/reauth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
)

func withTTL(key string, ttl int64, refresh bool) store.Command {
	return store.Command{Op: store.OpSet, Key: store.ParseKey(key), HasTTL: true, TTL: ttl, Refresh: refresh}
}

func mustDo(t *testing.T, n *cluster.Node, cmd store.Command) cluster.Answer {
	t.Helper()
	a, err := n.Do(t.Context(), cmd, 0)
	if err != nil {
		t.Fatalf("write %s: %v", cmd.Key, err)
	}
	return a
}

func exists(t *testing.T, n *cluster.Node, key string) bool {
	t.Helper()
	_, err := n.Get(t.Context(), cluster.Read{Key: store.ParseKey(key), Quorum: true})
	if _, missing := errors.AsType[*store.Error](err); err != nil && !missing {
		t.Fatalf("get %s: %v", key, err)
	}
	return err == nil
}

// holder is a client of one member, with auth enabled, a lease and the key /held. Both last 600 s.
type holder struct {
	node  *cluster.Node
	space v3kv.Space
	lease int64
}

func newHolder(t *testing.T, n *cluster.Node) holder {
	t.Helper()
	enableV3Auth(t, n)
	space := nodetest.Space(t, n)
	lease, err := space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{TTL: 600})
	if err != nil {
		t.Fatal(err)
	}
	mustDo(t, n, withTTL("/held", 600, false))
	return holder{n, space, lease.ID}
}

// keepRenewing renews the lease and the key for longer than an election timeout, and than a lease on the users
// and roles. It measures that with a key on a healthy member, and returns the last refresh.
func (h holder) keepRenewing(t *testing.T, healthy *cluster.Node) (last cluster.Answer) {
	t.Helper()
	mustDo(t, healthy, withTTL("/timer", 2, false))
	poll.Until(t, "the timer has expired", func() bool {
		over := !exists(t, healthy, "/timer")
		if _, err := h.node.FlatAuth(t.Context()); err != nil {
			t.Fatalf("users and roles: %v", err)
		}
		renewed, err := h.space.LeaseKeepAlive(t.Context(), h.lease, h.lease^1)
		if err != nil || renewed[0].TTL != 600 || renewed[1].TTL != 0 {
			t.Fatalf("renewed %v, %v", renewed, err)
		}
		if last = mustDo(t, h.node, withTTL("/held", 500, true)); !last.Event.Refresh || last.Event.Node.TTL != 500 {
			t.Fatalf("refreshed %+v", last.Event.Node)
		}
		return over
	})
	return last
}

func letLeadAll(t *testing.T, n *cluster.Node) {
	t.Helper()
	poll.Until(t, "a member leads all groups", n.LeadAll)
}

func TestRenewalsPassAStalledDisk(t *testing.T) {
	t.Parallel()
	for role, leader := range map[string]int{"leader": 0, "follower": 1} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: 1 + leader})
				slow, other := c.Nodes[0], c.Nodes[1]
				h := newHolder(t, slow)
				letLeadAll(t, c.Nodes[leader])

				resume := c.Host(0).StallDisk()
				ctx, leave := context.WithCancel(t.Context())
				var writers sync.WaitGroup
				for i := range 1100 { // more than may be pending
					writers.Go(func() {
						_, _ = slow.Do(ctx, store.Command{Op: store.OpCreate, Key: store.ParseKey("/held"), Value: fmt.Sprint(i)}, 0)
					})
				}
				last := h.keepRenewing(t, other)
				leave()
				writers.Wait()

				if _, err := slow.Get(ctx, cluster.Read{Key: store.ParseKey("/held")}); !errors.Is(err, context.Canceled) {
					t.Errorf("a plain read does not wait for the acknowledged refresh: %v", err)
				}
				resume()
				if got := mustGet(t, slow, cluster.Read{Key: store.ParseKey("/held")}).Event.Node; got.ModifiedIndex < last.Event.Index {
					t.Errorf("read index %d after a refresh at %d", got.ModifiedIndex, last.Event.Index)
				}
			})
		})
	}
}

// The advances that queue up during a slow fsync cover time from before the renewal.
func TestRenewalDoesNotOvertakeTheClock(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		for i := range 3 {
			c.Config(i).ElectionTimeout = 2 * time.Second
		}
		c.Restart(0, 1, 2)
		leader, follower := c.Nodes[0], c.Nodes[1]
		letLeadAll(t, leader)
		mustDo(t, follower, withTTL("/held", 600, false))
		time.Sleep(200 * time.Millisecond)

		resume := c.Host(0).StallDisk()
		time.Sleep(900 * time.Millisecond)
		sent := time.Now()
		renewed := make(chan error)
		go func() {
			_, err := follower.Do(t.Context(), withTTL("/held", 2, true), 0)
			renewed <- err
		}()
		time.Sleep(100 * time.Millisecond)
		resume()
		if err := <-renewed; err != nil {
			t.Fatal(err)
		}
		poll.Until(t, "the key has expired", func() bool { return !exists(t, follower, "/held") })
		if lasted := time.Since(sent); lasted < 2*time.Second {
			t.Errorf("a TTL of 2 s has ended after %v", lasted)
		}
	})
}

func TestWaitingWriteDoesNotLandLate(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		n := c.Nodes[0]
		done := make(chan error, 1)
		put := func(ctx context.Context, key string) {
			_, err := n.Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey(key)}, 0)
			done <- err
		}

		// The follower's disk does not hold a write back.
		letLeadAll(t, c.Nodes[1])
		resume := c.Host(0).StallDisk()
		mustPut(t, c.Nodes[1], "/before", "")
		go put(t.Context(), "/forwarded")
		poll.Until(t, "the leader has the write", func() bool { return exists(t, c.Nodes[1], "/forwarded") })
		resume()
		if err := <-done; err != nil {
			t.Fatal(err)
		}

		// Without a leader, one caller leaves and another loses its permission.
		c.Stop(1)
		c.Stop(2)
		poll.Until(t, "there is no leader", func() bool { return n.Status().Groups[0].Leader == 0 })
		ctx, leave := context.WithCancel(t.Context())
		go put(reauth.With(ctx, func() error { leave(); return nil }), "/abandoned")
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("the caller has left: %v", err)
		}
		var attempts atomic.Int64
		go put(reauth.With(t.Context(), func() error {
			if attempts.Add(1) > 1 {
				return errors.New("denied")
			}
			return nil
		}), "/denied")
		if err := <-done; !errors.Is(err, cluster.ErrTimeout) {
			t.Errorf("the permission is gone after the first attempt: %v", err)
		}
		c.Restart(1, 2)
		mustPut(t, n, "/after", "")
		if exists(t, n, "/abandoned") || exists(t, n, "/denied") {
			t.Error("a write has landed without a caller or a permission")
		}
	})
}

func TestUsersChangeDuringAStall(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		slow, leader := c.Nodes[0], c.Nodes[1]
		h := newHolder(t, slow)
		letLeadAll(t, leader)
		var enforced atomic.Uint64
		defer slow.OnAuthChange(func() {
			table, _ := slow.LocalFlatAuth()
			enforced.Store(table.Version)
		})()

		c.Host(0).StallDisk()
		for _, op := range []v3auth.Op{v3auth.OpAddUser, v3auth.OpDeleteUser} {
			want, err := leader.ChangeFlatAuth(t.Context(), &v3auth.Command{Op: op, User: "other"}, nil)
			if err != nil {
				t.Fatal(err)
			}
			got, err := slow.FlatAuth(t.Context())
			if err != nil || got.Encode() != want.Encode() || !bytes.Equal(got.TokenKey, want.TokenKey) {
				t.Fatalf("after %s: %v, %v", op, got, err)
			}
			poll.Until(t, "the change is enforced", func() bool { return enforced.Load() == want.Version })
			permitted := reauth.With(t.Context(), func() error { return nil })
			if renewed, err := h.space.LeaseKeepAlive(permitted, h.lease); err != nil || renewed[0].TTL != 600 {
				t.Fatalf("renewed %v, %v", renewed, err)
			}
		}
	})
}

// Raft would pause all writes for eight election timeouts when a follower holds too many entries.
func TestSlowFollowerStopsNoWrites(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		for i := range 3 {
			c.Config(i).MemoryLimit = 128 << 20 // the smallest queues
		}
		c.Restart(0, 1, 2)
		letLeadAll(t, c.Nodes[0])
		c.Host(1).SlowDisk(time.Second)
		value := strings.Repeat("x", 1<<20)
		for i := range 70 {
			begun := time.Now()
			if mustPut(t, c.Nodes[0], "/large", value); time.Since(begun) > time.Second {
				t.Fatalf("write %d took %v", i, time.Since(begun))
			}
			time.Sleep(40 * time.Millisecond)
		}
		mustPut(t, c.Nodes[0], "/last", "")
		c.Host(1).SlowDisk(0)
		poll.Until(t, "the follower has caught up", func() bool { return exists(t, c.Nodes[1], "/last") })
	})
}
