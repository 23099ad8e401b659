package cluster_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const foundersHash = "a hash"

// prepareJoinOnly configures members as --cluster-key does, each with the first as its contact, and founds the cluster.
func prepareJoinOnly(t *testing.T, members int) *clustertest.Cluster {
	t.Helper()
	c := clustertest.Prepare(t, clustertest.Options{Members: members})
	for i := range members {
		cfg := c.Config(i)
		cfg.Join, cfg.ReplaceLostSelf, cfg.RequireAuth, cfg.InitialCluster = cluster.JoinOnly, true, true, cfg.InitialCluster[:1]
	}
	mustFound(t, c.Config(0))
	return c
}

func mustFound(t *testing.T, cfg *cluster.Config) {
	t.Helper()
	if err := offline.Found(cfg.Offline(), foundersHash); err != nil {
		t.Fatal(err)
	}
}

// wantClosed checks the users that a member has at this moment.
func wantClosed(t *testing.T, n *cluster.Node, rootHash string) {
	t.Helper()
	if u, _ := n.LocalFlatAuth(); !u.Enabled || !u.Unified || len(u.TokenKey) == 0 || u.Users["root"].Hash != rootHash {
		t.Fatalf("unified: %v, users: %s", u.Unified, u.Encode())
	}
}

// failsWith waits until the start has failed with a text.
func (s *starting) failsWith(text string) {
	s.t.Helper()
	if poll.Until(s.t, "the start has ended", s.ended); s.err == nil || !strings.Contains(s.err.Error(), text) {
		s.t.Fatalf("got %v, want %q", s.err, text)
	}
}

func TestJoinOnlyServesEveryStart(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 4)
		if err := offline.Found(c.Config(0).Offline(), "another"); err == nil {
			t.Fatal("a directory was founded twice")
		}
		early := begin(t, c, 3)
		early.waits(early.log, "cannot join a cluster yet", "connection refused")
		c.Restart(0, 1, 2)
		for _, n := range append(c.Nodes[:3:3], early.serves()) {
			wantClosed(t, n, foundersHash)
		}
		mustPut(t, c.Nodes[0], "/old", "v")
		if revision := nodetest.V3Put(t, nodetest.Space(t, c.Nodes[1]), "k", "v", 0); revision != 2 {
			t.Errorf("the first write has revision %d", revision)
		}

		c.Stop(0) // it has no contact but itself
		c.PutData(0, "")
		c.Restart(0)
		wantOldKey(t, c.Nodes[0])
		wantClosed(t, c.Nodes[0], foundersHash)

		early.stop()
		if err := c.Nodes[0].RemoveMember(t.Context(), identityOf(t, c, 3).MemberID); err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.Open(t.Context(), *c.Config(3)); !errors.Is(err, cluster.ErrExpelled) || len(c.Nodes[0].Members()) != 3 {
			t.Errorf("a removed member starts with %v; members: %v", err, c.Nodes[0].Members())
		}
	})
}

func TestJoinOnlyFoundsNothing(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 2)
		c.PutData(0, "")
		first, second := begin(t, c, 0), begin(t, c, 1)
		time.Sleep(time.Minute)
		first.waits(first.log, "no member calls it", "--join", "witan init")
		second.waits(second.log, "finds no cluster", "(it has no data)")
	})
}

func TestJoinOnlyWithWrongAddress(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 4)
		c.Restart(0, 1, 2)
		before := c.Nodes[0].Members()
		c.Config(3).AdvertisePeerURLs = c.Config(2).AdvertisePeerURLs
		begin(t, c, 3).failsWith("another member is running at")
		c.Stop(2)
		for _, urls := range [][]string{c.Config(2).AdvertisePeerURLs, {"http://" + c.Host(3).FreeAddress()}} {
			c.Config(3).AdvertisePeerURLs = urls
			wrong := begin(t, c, 3)
			wrong.waits(wrong.log, "cannot reach the new member at "+urls[0])
			wrong.stop()
		}
		if after := c.Nodes[0].Members(); !slices.EqualFunc(before, after, func(a, b cluster.Member) bool { return a.ID == b.ID }) {
			t.Errorf("the members were %v, and are %v", before, after)
		}
	})
}

func TestJoinOnlyAfterJoinersHaveDied(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 5)
		c.Restart(0)
		for _, i := range []int{3, 4} {
			ctx, die := context.WithCancel(t.Context())
			cfg := *c.Config(i)
			cfg.Opened = func(*cluster.Node) { die() }
			if _, err := cluster.Open(ctx, cfg); !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
		}
		mustPut(t, c.Nodes[0], "/old", "v")
		c.Restart(1, 2)
		c.Stop(1)
		c.PutData(1, "")
		c.Restart(1)
		c.PutData(4, "")
		c.Restart(3, 4)
		wantOldKey(t, c.Nodes[4])
		if members := c.Nodes[4].Members(); len(members) != 5 {
			t.Errorf("members: %v", members)
		}
	})
}

func TestJoinOnlyBetweenTwoClusters(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		mustFound(t, c.Config(1))
		c.Config(1).InitialCluster = nil
		c.Restart(0, 1)
		c.Config(2).InitialCluster = []cluster.Peer{{URLs: c.Config(0).AdvertisePeerURLs}, {URLs: c.Config(1).AdvertisePeerURLs}}
		joiner := begin(t, c, 2)
		joiner.waits(joiner.log, "members of different clusters")
		c.Stop(0)
		joiner.serves()
	})
}

func TestRequireAuthClosesARestoredCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		file := backupWithOldKey(t)
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		for i := range c.Nodes {
			c.Config(i).RequireAuth = true
			mustRestore(t, c.Config(i), file)
		}
		c.Restart(0, 1, 2)
		for _, n := range c.Nodes {
			wantClosed(t, n, "*")
		}
		n := c.Nodes[0]
		if _, err := n.ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpDisable}, nil); err == nil || !strings.Contains(err.Error(), "always enabled") {
			t.Errorf("disabling auth: %v", err)
		}
		if _, err := n.ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpChangePassword, User: "root", Hash: "new"}, nil); err != nil {
			t.Fatal(err)
		}
		wantClosed(t, n, "new")
	})
}

func TestRequireAuthInAHeldCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).RequireAuth, c.Config(0).MaxClusterVersion = true, 1
		begin(t, c, 0).failsWith("needs auth")
	})
}

func TestRestartNamesMembersThatJoinedLater(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0, 1)
		c.Restart(2)
		for i := range c.Nodes {
			c.Stop(i)
		}
		alone := begin(t, c, 1)
		alone.waits(alone.log, "waiting for a quorum", "m0=", "m2=")
	})
}
