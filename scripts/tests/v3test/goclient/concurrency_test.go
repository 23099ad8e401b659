package goclient

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// must ends the test if a call has failed: must(c.Get(ctx, "a"))(t).
func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		check(t, err)
		return v
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// single starts one member, and returns a client of it.
func single(t *testing.T) (context.Context, *clientv3.Client) {
	t.Parallel()
	return servers.Context(t), servers.Client(t, servers.Start(t, 1).Members[0].Client)
}

func session(t *testing.T, c *clientv3.Client, options ...concurrency.SessionOption) *concurrency.Session {
	t.Helper()
	s := must(concurrency.NewSession(c, options...))(t)
	t.Cleanup(s.Orphan)
	return s
}

// awaitKeys waits until a prefix has n keys.
func awaitKeys(t *testing.T, c *clientv3.Client, prefix string, n int64) {
	t.Helper()
	servers.Eventually(t, func() error {
		got, err := c.Get(t.Context(), prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err == nil && got.Count != n {
			err = fmt.Errorf("%s has %d keys, want %d", prefix, got.Count, n)
		}
		return err
	})
}

// retry repeats a call that may fail while the cluster elects a leader.
func retry(ctx context.Context, call func() error) error {
	for {
		if err := call(); err == nil || ctx.Err() != nil {
			return err
		}
	}
}

// contend lets six clients of three members call work, kills the leader under them, and stops them once each has
// succeeded several more times. prepare makes the work of one client.
func contend(t *testing.T, prepare func(*clientv3.Client) (work func(context.Context) error)) *clientv3.Client {
	const clients, rounds = 6, 5
	cluster := servers.Start(t, 3)
	ctx := servers.Context(t)
	var killed atomic.Bool
	var started, finished sync.WaitGroup
	for range clients {
		work := prepare(servers.Client(t, servers.Endpoints(cluster)...))
		started.Add(1)
		finished.Go(func() {
			ready := sync.OnceFunc(started.Done)
			defer ready()
			for done, left := 0, rounds; left > 0; done++ {
				if done == rounds {
					ready()
				}
				if killed.Load() {
					left--
				}
				if err := retry(ctx, func() error { return work(ctx) }); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	started.Wait()
	err := killLeader(ctx, cluster)
	killed.Store(true)
	finished.Wait()
	check(t, err)
	return servers.Client(t, servers.Endpoints(cluster)...)
}

func killLeader(ctx context.Context, c *procs.Cluster) error {
	leader, err := c.LeaderV3(ctx)
	if err != nil {
		return err
	}
	return leader.Kill()
}

// exclusive checks that one client at a time is in a critical section, and that their fencing tokens rise.
type exclusive struct {
	inside atomic.Int32
	token  atomic.Int64
}

func (e *exclusive) enter(ctx context.Context, t *testing.T, c *clientv3.Client, key string) {
	if n := e.inside.Add(1); n != 1 {
		t.Errorf("%d clients are in the critical section", n)
	}
	defer e.inside.Add(-1)
	got, err := c.Get(ctx, key)
	switch {
	case err != nil: // during the election
	case len(got.Kvs) != 1:
		t.Errorf("the holder's key %s is gone", key)
	case e.token.Swap(got.Kvs[0].CreateRevision) >= got.Kvs[0].CreateRevision:
		t.Errorf("%s, created at %d, is not younger than the holder before it", key, got.Kvs[0].CreateRevision)
	}
}

func TestMutexThroughLossOfLeader(t *testing.T) {
	t.Parallel()
	var section exclusive
	c := contend(t, func(c *clientv3.Client) func(context.Context) error {
		s := session(t, c)
		return func(ctx context.Context) error {
			m := concurrency.NewMutex(s, "/lock")
			if err := m.Lock(ctx); err != nil {
				return err
			}
			section.enter(ctx, t, c, m.Key())
			return retry(ctx, func() error { return m.Unlock(ctx) })
		}
	})
	awaitKeys(t, c, "/lock", 0)
}

func TestElectionThroughLossOfLeader(t *testing.T) {
	t.Parallel()
	var section exclusive
	c := contend(t, func(c *clientv3.Client) func(context.Context) error {
		s := session(t, c)
		return func(ctx context.Context) error {
			e := concurrency.NewElection(s, "/election")
			if err := e.Campaign(ctx, "candidate"); err != nil {
				return err
			}
			key, revision := e.Key(), e.Rev()
			section.enter(ctx, t, c, key)
			// Resign forgets its key even if it fails.
			return retry(ctx, func() error { return concurrency.ResumeElection(s, "/election/", key, revision).Resign(ctx) })
		}
	})
	awaitKeys(t, c, "/election", 0)
}

// Transfers between accounts keep their sum, also in every snapshot that a transaction reads.
func TestSTMThroughLossOfLeader(t *testing.T) {
	t.Parallel()
	const accounts = 4
	balances := func(stm concurrency.STM) (all [accounts]int) {
		sum := 0
		for i := range all {
			all[i], _ = strconv.Atoi(stm.Get(fmt.Sprint("/account/", i))) // a missing key is 0
			sum += all[i]
		}
		if sum != 0 {
			t.Errorf("the balances %v do not add up to 0", all)
		}
		return all
	}
	c := contend(t, func(c *clientv3.Client) func(context.Context) error {
		return func(ctx context.Context) error {
			_, err := concurrency.NewSTM(c, func(stm concurrency.STM) error {
				all, pick := balances(stm), rand.Perm(accounts)
				stm.Put(fmt.Sprint("/account/", pick[0]), fmt.Sprint(all[pick[0]]-7))
				stm.Put(fmt.Sprint("/account/", pick[1]), fmt.Sprint(all[pick[1]]+7))
				return nil
			}, concurrency.WithAbortContext(ctx))
			return err
		}
	})
	awaitKeys(t, c, "/account/", accounts)
	must(concurrency.NewSTM(c, func(stm concurrency.STM) error { balances(stm); return nil }))(t)
}

func TestLockPassesOnWhenSessionEnds(t *testing.T) {
	ctx, c := single(t)
	dying := session(t, c, concurrency.WithTTL(5))
	check(t, concurrency.NewMutex(dying, "/lock").Lock(ctx))
	heir := session(t, c)
	next := concurrency.NewMutex(heir, "/lock")
	if err := next.TryLock(ctx); !errors.Is(err, concurrency.ErrLocked) {
		t.Fatalf("TryLock of a held lock: %v", err)
	}
	dying.Orphan()
	check(t, next.Lock(ctx))
	if left := must(c.TimeToLive(ctx, dying.Lease()))(t); left.TTL != -1 {
		t.Errorf("the lock passed on while the lease has %d s left", left.TTL)
	}
	check(t, heir.Close())
	awaitKeys(t, c, "/lock", 0)
}

func TestSessionNoticesRevocation(t *testing.T) {
	ctx, c := single(t)
	s := session(t, c, concurrency.WithTTL(6))
	must(c.Revoke(ctx, s.Lease()))(t)
	select {
	case <-s.Done():
	case <-ctx.Done():
		t.Fatal("the session lives on")
	}
}
