package changetest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// syncTime is longer than a round trip, so that what a member sends before a sync takes effect before that sync does.
const syncTime = 5 * time.Millisecond

// site is a cluster as witan init makes it, led by m0, and one spare machine.
type site struct {
	t         *testing.T
	c         *clustertest.Cluster
	spare     int // the number of the last machine, and so the count of the first voters
	processes []atomic.Pointer[process]
	onSync    atomic.Pointer[func(machine int)] // called before each write to a raft log
	operators sync.WaitGroup
}

func newSite(t *testing.T, voters int) *site {
	t.Helper()
	c := clustertest.Prepare(t, clustertest.Options{Members: voters + 1, Groups: *groups})
	s := &site{t: t, c: c, spare: voters, processes: make([]atomic.Pointer[process], voters+1)}
	t.Cleanup(s.close)
	for i := range s.processes {
		cfg, host := c.Config(i), c.Host(i)
		cfg.Join, cfg.ReplaceLostSelf, cfg.RequireAuth = cluster.JoinOnly, true, true
		cfg.Logger = cfg.Logger.With().Int("machine", i).Logger()
		cfg.SyncDelay = func() {
			if bytes.Contains(debug.Stack(), []byte("SaveBootstrapInfo")) {
				return // Dragonboat holds a mutex, so a wait would stop the clock
			}
			if host.Sync(); s.onSync.Load() != nil {
				(*s.onSync.Load())(i)
			}
		}
	}
	first := c.Config(0).Offline()
	first.InitialCluster = first.InitialCluster[:1]
	s.must(offline.Found(first, "a hash"))
	for i := range voters {
		s.start(i)
		s.serving(i)
	}
	s.must(write(t.Context(), s.serving(0), "/before"))
	for i := range s.processes {
		c.Host(i).SlowDisk(syncTime)
	}
	return s
}

func (s *site) close() {
	simtest.Of(s.t).Heal()
	s.stop(upTo(len(s.processes))...)
	s.operators.Wait()
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) start(machine int) {
	cfg := s.c.Config(machine)
	s.must(datadir.Create(cfg.DataDir))
	s.must(os.WriteFile(filepath.Join(cfg.DataDir, datadir.ReserveFile), []byte{0}, 0o600)) // in place of 100 MB
	s.processes[machine].Store(startProcess(*cfg))
}

// stop ends the processes of some machines at the same time.
func (s *site) stop(machines ...int) {
	var wg sync.WaitGroup
	for _, i := range machines {
		if p := s.processes[i].Swap(nil); p != nil {
			wg.Go(func() { p.stop(); <-p.ended })
		}
	}
	wg.Wait()
}

// node returns the member on a machine, or nil unless it serves.
func (s *site) node(machine int) *cluster.Node {
	if p := s.processes[machine].Load(); p != nil {
		return p.node.Load()
	}
	return nil
}

// serving waits until a machine serves.
func (s *site) serving(machine int) (n *cluster.Node) {
	s.t.Helper()
	poll.Until(s.t, fmt.Sprintf("m%d serves", machine), func() bool {
		s.must(s.processes[machine].Load().exit())
		n = s.node(machine)
		return n != nil
	})
	return n
}

// insist is an operator who repeats a request at a machine, until it succeeds or gets the error done.
func (s *site) insist(machine int, done error, request func(context.Context, *cluster.Node) error) {
	s.operators.Go(func() {
		for ctx := s.t.Context(); ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			if n := s.node(machine); n != nil {
				if err := request(ctx, n); err == nil || errors.Is(err, done) {
					return
				}
			}
		}
	})
}

// outcome is the machines of a cluster after a change.
type outcome struct{ voters, learners, removed []int }

// differs returns how the cluster differs from an outcome, or nil.
func (s *site) differs(want outcome) error {
	members := slices.Concat(want.voters, want.learners)
	var statuses []cluster.Status
	var voters []uint64
	for _, i := range members {
		s.must(s.processes[i].Load().exit())
		n := s.node(i)
		if n == nil {
			return fmt.Errorf("m%d does not serve", i)
		}
		if listed := n.Members(); len(listed) != len(members) {
			return fmt.Errorf("m%d lists %v", i, listed)
		}
		statuses = append(statuses, n.Status())
	}
	for i := range want.voters {
		voters = append(voters, statuses[i].ID)
	}
	slices.Sort(voters)
	for i, status := range statuses {
		groups := [][]uint64{status.Meta.Voters, status.Added[0].Voters}
		for _, g := range status.Groups {
			groups = append(groups, g.Voters)
		}
		if slices.ContainsFunc(groups, func(have []uint64) bool { return !slices.Equal(have, voters) }) {
			return fmt.Errorf("the groups of m%d have the voters %x, want %x", members[i], groups, voters)
		}
	}
	for _, i := range want.removed {
		if err := s.processes[i].Load().exit(); !errors.Is(err, cluster.ErrExpelled) {
			return errors.Join(fmt.Errorf("m%d has not exited as removed", i), err)
		}
	}
	return nil
}

// expect waits for an outcome, in which each member must take writes and have the earlier ones.
func (s *site) expect(want outcome) {
	s.t.Helper()
	poll.UntilNil(s.t, func() error { return s.differs(want) })
	for _, i := range slices.Concat(want.voters, want.learners) {
		s.expectService(i)
	}
}

func (s *site) expectService(machine int) {
	s.t.Helper()
	ctx, n := s.t.Context(), s.serving(machine)
	poll.UntilNil(s.t, func() error {
		_, err := n.CurrentMembers(ctx)
		return errors.Join(err, write(ctx, n, "/after"))
	})
	_, err := n.Get(ctx, cluster.Read{Key: store.ParseKey("/before"), Quorum: true})
	if err != nil || nodetest.V3Get(s.t, nodetest.Space(s.t, n), "/before") == nil {
		s.t.Fatalf("m%d has lost a key: %v", machine, err)
	}
}

// write sets a key in both APIs.
func write(ctx context.Context, n *cluster.Node, key string) error {
	if _, err := n.Do(ctx, store.Command{Op: store.OpSet, Key: store.ParseKey(key)}, 0); err != nil {
		return err
	}
	space, err := n.Flat()
	if err == nil {
		_, err = space.Put(ctx, &pb.PutRequest{Key: []byte(key)})
	}
	return err
}

func upTo(n int) (numbers []int) {
	for i := range n {
		numbers = append(numbers, i)
	}
	return numbers
}
