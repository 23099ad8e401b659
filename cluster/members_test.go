package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// A cluster grows from one to three and shrinks back to one that was not there
// at the beginning; nothing written on the way is lost.
func TestGrowAndShrink(t *testing.T) {
	t.Parallel()
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 1, Groups: groups, SnapshotCount: 30})
		written := 0
		write := func(n *cluster.Node) {
			for range 40 {
				mustPut(t, n, fmt.Sprintf("/d%d/k%d", written%7, written), fmt.Sprint(written))
				written++
			}
		}
		write(c.Nodes[0])
		for range 2 {
			i := c.Join(0)
			write(c.Nodes[i])
		}
		clustertest.SameHashes(t, c)
		for _, leaving := range []int{0, 1} {
			id := c.Nodes[leaving].Status().ID
			if err := c.Nodes[2].RemoveMember(t.Context(), id); err != nil {
				t.Fatalf("remove member %d: %v", leaving, err)
			}
			awaitRemoved(t, c.Nodes[leaving])
			c.Stop(leaving)
			write(c.Nodes[2])
			if err := c.Nodes[2].RemoveMember(t.Context(), id); !errors.Is(err, cluster.ErrMemberRemoved) {
				t.Errorf("removing member %x again: %v", id, err)
			}
		}
		for i := range written {
			key := fmt.Sprintf("/d%d/k%d", i%7, i)
			if got := mustGet(t, c.Nodes[2], cluster.Read{Key: store.ParseKey(key), Quorum: true}); got.Event.Node.Value != fmt.Sprint(i) {
				t.Fatalf("%s is %q", key, got.Event.Node.Value)
			}
		}
		if got := c.Nodes[2].Members(); len(got) != 1 || got[0].Name != "m2" {
			t.Errorf("members are %v, want m2 alone", got)
		}
		c.Stop(2)
		c.Restart(2)
		write(c.Nodes[2])

		// A removed member cannot restart from its old data.
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if n, err := cluster.Open(ctx, *c.Config(1)); !errors.Is(err, cluster.ErrExpelled) {
			t.Errorf("a removed member opens with %v", err)
			if n != nil {
				n.Close()
			}
		}
	})
}

// A joining member must have been added, and must list all members (docs/internals/v2-contract.md §5.3).
func TestJoinMistakes(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 1})
		there := c.Config(0).InitialCluster[0]
		me := cluster.Peer{Name: "new", URLs: []string{"http://127.0.0.1:1"}}
		added := cluster.Peer{Name: "added", URLs: []string{"http://127.0.0.1:2"}}
		if _, err := c.Nodes[0].AddMember(t.Context(), added.URLs); err != nil {
			t.Fatal(err)
		}
		for _, tc := range []struct {
			name    string
			initial []cluster.Peer
			want    string
		}{
			{"nobody runs there", []cluster.Peer{me, {Name: "x", URLs: []string{"http://127.0.0.1:3"}}}, "could not retrieve cluster information"},
			{"nobody else", []cluster.Peer{me}, "could not retrieve cluster information"},
			{"fewer members", []cluster.Peer{there}, "member count is unequal"},
			{"more members", []cluster.Peer{there, added, me}, "member count is unequal"},
			{"not added", []cluster.Peer{there, me}, "unmatched member while checking PeerURLs"},
			{"another's place", []cluster.Peer{there, added}, "no member has the peer URLs http://127.0.0.1:1; add it first"},
		} {
			cfg := *c.Config(0)
			cfg.Name, cfg.DataDir, cfg.Join, cfg.InitialCluster = "new", filepath.Join(t.TempDir(), "data"), cluster.JoinExisting, tc.initial
			cfg.ListenPeerURLs, cfg.AdvertisePeerURLs = []string{"http://127.0.0.1:0"}, me.URLs
			if err := rejectedStart(t, &cfg); !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%s: %v, want %q", tc.name, err, tc.want)
			}
			if has, err := cluster.HasData(cfg.DataDir); has || err != nil {
				t.Errorf("%s: the data directory has a member now (%v)", tc.name, err)
			}
		}
	})
}

// An initial member is rejected if its initial cluster lists a member of another running cluster.
func TestFoundBesideAnotherCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 1})
		cfg := *c.Config(0)
		cfg.Name, cfg.DataDir, cfg.Token = "new", filepath.Join(t.TempDir(), "data"), "another"
		cfg.ListenPeerURLs, cfg.AdvertisePeerURLs = []string{"http://127.0.0.1:0"}, []string{"http://127.0.0.1:1"}
		cfg.InitialCluster = []cluster.Peer{cfg.InitialCluster[0], {Name: "new", URLs: cfg.AdvertisePeerURLs}}
		if err := rejectedStart(t, &cfg); !strings.Contains(err.Error(), "is a member of a running cluster (m0=") {
			t.Error(err)
		}
	})
}

// lateInitialMember opens member 2 while the others are down, and restarts them once it waits for them.
func lateInitialMember(t *testing.T, c *clustertest.Cluster) (*cluster.Node, error) {
	t.Helper()
	c.Stop(0)
	c.Stop(1)
	type opened struct {
		n   *cluster.Node
		err error
	}
	result, waiting, cfg := make(chan opened, 1), make(chan struct{}), *c.Config(2)
	cfg.Waiting = waitFor("it catches up", waiting)
	if cfg.Join == cluster.JoinAuto { // only a directory from an earlier start gets that far
		if has, _ := cluster.HasData(cfg.DataDir); !has {
			cfg.Waiting = waitFor("it waits for", waiting)
		}
	}
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		n, err := cluster.Open(ctx, cfg)
		result <- opened{n, err}
	}()
	select {
	case <-waiting:
	case o := <-result:
		t.Fatalf("the founder does not wait: %v", o.err)
	}
	c.Restart(0, 1)
	o := <-result
	return o.n, o.err
}

// rejectedStart returns why a member does not start, or stops soon after.
func rejectedStart(t *testing.T, cfg *cluster.Config) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	n, err := cluster.Open(ctx, *cfg)
	if err != nil {
		return err
	}
	defer n.Close()
	select {
	case err := <-n.Failed():
		return err
	case <-ctx.Done():
		t.Fatal("a member that must not take part does")
		return nil
	}
}

func awaitRemoved(t *testing.T, n *cluster.Node) {
	t.Helper()
	select {
	case <-n.Removed():
	case <-time.After(time.Minute):
		t.Fatal("a removed member has not heard of it")
	}
}

// A member is known by its id: it may be stopped, moved and started again.
func TestMoveMember(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		id := c.Nodes[2].Status().ID
		c.Stop(2)
		moved := c.Move(2)
		if err := c.Nodes[0].UpdateMember(t.Context(), id, moved); err != nil {
			t.Fatal(err)
		}
		c.Restart(2)
		for _, n := range c.Nodes {
			poll.Until(t, "every member has the new peer URLs", func() bool {
				return slices.ContainsFunc(n.Members(), func(m cluster.Member) bool { return m.ID == id && slices.Equal(m.PeerURLs, moved) })
			})
		}
		mustPut(t, c.Nodes[2], "/moved", "yes")
		if err := c.Nodes[0].UpdateMember(t.Context(), id, c.Config(1).AdvertisePeerURLs); !errors.Is(err, cluster.ErrPeerURLExists) {
			t.Errorf("moving to another's address: %v", err)
		}
	})
}

// While one of three members is down, only that member may be removed.
func TestUnsafeRemovalIsRejected(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		ids := []uint64{c.Nodes[0].Status().ID, c.Nodes[1].Status().ID, c.Nodes[2].Status().ID}
		c.Stop(2)
		unsafe := new(cluster.UnsafeChangeError)
		if err := c.Nodes[0].RemoveMember(t.Context(), ids[1]); !errors.As(err, &unsafe) {
			t.Fatalf("removing one of two that run: %v", err)
		}
		if err := c.Nodes[0].RemoveMember(t.Context(), ids[2]); err != nil {
			t.Fatalf("removing the one that is down: %v", err)
		}
		mustPut(t, c.Nodes[1], "/a", "b")
	})
}

// A member whose data directory was wiped or rolled back is rejected.
func TestLostAndOldDataIsRejected(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups, SnapshotCount: 20})
		c.Stop(2)
		older := c.CopyData(2)
		c.Restart(2)
		for i := range 30 {
			mustPut(t, c.Nodes[i%3], fmt.Sprintf("/d%d", i), "x")
		}
		c.Stop(2)
		for _, tc := range []struct {
			data string
			join cluster.JoinMode
			want string
		}{
			{older, cluster.JoinNew, "was rolled back|an older copy"},
			{"", cluster.JoinNew, "already been bootstrapped"},
			{"", cluster.JoinExisting, "started before from another data directory"},
			{"", cluster.JoinAuto, "started before from another data directory"},
		} {
			c.PutData(2, tc.data)
			c.Config(2).Join = tc.join
			err := rejectedStart(t, c.Config(2))
			if !regexp.MustCompile(tc.want).MatchString(err.Error()) || !strings.Contains(err.Error(), "witanctl member add") {
				t.Errorf("%s: %v, want %q and what to do", tc.join, err, tc.want)
			}
			mustPut(t, c.Nodes[0], "/goes", "on")
		}
		// A member that reaches no other at first is rejected when they are back.
		c.PutData(2, "")
		c.Config(2).Join = cluster.JoinNew
		if n, err := lateInitialMember(t, c); err == nil {
			n.Close()
			t.Error("a founder that comes too late is taken in")
		} else if !strings.Contains(err.Error(), "refused where member") {
			t.Errorf("a founder that comes too late: %v", err)
		}
		// With ReplaceLostSelf it drops the directory of that attempt, and rejoins without an operator.
		c.Config(2).Join, c.Config(2).ReplaceLostSelf = cluster.JoinAuto, true
		n, err := lateInitialMember(t, c)
		if err != nil {
			t.Fatalf("a founder that comes too late and may replace itself: %v", err)
		}
		c.Nodes[2] = n
		mustPut(t, c.Nodes[2], "/back", "yes")
		c.Stop(2)
		// The same again, now that its initial member id has been removed.
		c.PutData(2, "")
		if n, err = lateInitialMember(t, c); err != nil {
			t.Fatalf("a founder that is removed and may replace itself: %v", err)
		}
		c.Nodes[2] = n
		c.Stop(2)
		c.PutData(2, "")
		c.Config(2).Join = cluster.JoinNew // its id is not an initial member's any more
		if err := rejectedStart(t, c.Config(2)); !strings.Contains(err.Error(), "already been bootstrapped") {
			t.Errorf("an added member without its data: %v", err)
		}
		// The same with another token, and so another cluster id.
		c.PutData(2, "")
		c.Config(2).Join, c.Config(2).Token = cluster.JoinNew, "another"
		if n, err := lateInitialMember(t, c); err == nil {
			n.Close()
			t.Error("a founder of another cluster is taken in")
		} else if !strings.Contains(err.Error(), "another cluster") {
			t.Errorf("a founder of another cluster: %v", err)
		}
		c.PutData(2, "")
		c.Config(2).Join = cluster.JoinAuto
		c.Config(2).ReplaceLostSelf = true
		if n, err = lateInitialMember(t, c); err != nil {
			t.Fatalf("a founder of another cluster that may replace itself: %v", err)
		}
		c.Nodes[2] = n
		poll.Until(t, "there are three members", func() bool { return len(c.Nodes[0].Members()) == 3 })
		clustertest.SameHashes(t, c)
	})
}

// A member restarts under a leader that joined while it was down. Only that leader can tell it of
// the addition.
func TestLeaderJoinedMeanwhile(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		c.Stop(2)
		joined := c.Join(0)
		poll.Until(t, "the new member leads the meta group", c.Nodes[joined].LeadMeta)
		c.Restart(2)
		if len(c.Nodes[2].Members()) != 4 {
			t.Errorf("it knows of %v", c.Nodes[2].Members())
		}
	})
}

// A member restarts under a leader that changed its address while the member was down.
func TestLeaderMovedMeanwhile(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		id := c.Nodes[0].Status().ID
		c.Stop(2)
		if err := c.Nodes[0].UpdateMember(t.Context(), id, c.Move(0)); err != nil {
			t.Fatal(err)
		}
		c.Stop(0)
		c.Restart(0)
		poll.Until(t, "the moved member leads the meta group", c.Nodes[0].LeadMeta)
		c.Restart(2)
	})
}

// Anybody can send a join request. Its URLs are validated, and it cannot replace a running member.
func TestJoinRejections(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		port, stranger := c.Config(0).AdvertisePeerURLs[0], peer.Dialer{Network: simtest.Of(t).Client}
		for _, urls := range [][]string{
			nil, {""}, {"javascript:alert(1)"}, {"http://h:1/path"}, {"unix://h:1"}, {"http://" + strings.Repeat("h", 300) + ":1"},
			slices.Repeat([]string{"http://h:1"}, membership.MaxPeerURLs+1),
		} {
			_, err := stranger.Join(t.Context(), port, peer.JoinRequest{PeerURLs: urls, Instance: 7, Add: true, Replace: true})
			if !errors.As(err, new(*peer.RefusedError)) {
				t.Errorf("%.60q: %v", urls, err)
			}
		}
		for i := range 2 { // the one that is asked, and the other
			q := peer.JoinRequest{PeerURLs: c.Config(i).AdvertisePeerURLs, Instance: 7, Replace: true}
			if _, err := stranger.Join(t.Context(), port, q); err == nil || !strings.Contains(err.Error(), "is running and is not replaced") {
				t.Errorf("replace member %d, which runs: %v", i, err)
			}
		}
		if got := c.Nodes[0].Members(); len(got) != 2 {
			t.Errorf("the members are %v", got)
		}
	})
}

// Without a quorum, a membership change fails with ErrTimeout.
func TestChangeWithoutQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		c.Stop(1)
		c.Stop(2)
		err := c.Nodes[0].UpdateMember(t.Context(), c.Nodes[0].Status().ID, []string{"http://127.0.0.1:1"})
		if !errors.Is(err, cluster.ErrTimeout) {
			t.Errorf("got %v, want %v", err, cluster.ErrTimeout)
		}
	})
}
