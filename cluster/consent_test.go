package cluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const defaultToken = "etcd-cluster"

// startTwoOfThree founds a cluster of members 0 and 1. Member 2 lists all three, and runs with auto.
func startTwoOfThree(t *testing.T, token string) *clustertest.Cluster {
	c := clustertest.Prepare(t, clustertest.Options{Members: 3})
	for i := range 2 {
		c.Config(i).InitialCluster = c.Config(i).InitialCluster[:2]
		c.Config(i).Token = token
	}
	c.Config(2).Join = cluster.JoinAuto
	c.Restart(0, 1)
	return c
}

func TestClusterConsentsToANewMember(t *testing.T) {
	t.Parallel()
	restartWith := func(c *clustertest.Cluster, i int, state cluster.JoinMode) {
		c.Stop(i)
		c.Config(i).Join, c.Config(i).Token = state, defaultToken
		c.Restart(i)
	}
	for name, tc := range map[string]struct {
		clusters, joiners string
		before            func(*testing.T, *clustertest.Cluster)
		joins             bool
	}{
		"default tokens":        {clusters: defaultToken, joiners: defaultToken},
		"the joiner's default":  {clusters: "production", joiners: defaultToken},
		"the cluster's default": {clusters: defaultToken, joiners: "test"},
		"it may replace itself": {clusters: defaultToken, joiners: defaultToken, before: func(_ *testing.T, c *clustertest.Cluster) {
			c.Config(2).ReplaceLostSelf = true
		}},
		"one token": {clusters: "production", joiners: "production", joins: true},
		"the first member no longer has the token": {clusters: "production", joiners: "production", joins: true, before: func(_ *testing.T, c *clustertest.Cluster) {
			restartWith(c, 0, cluster.JoinExisting)
		}},
		"only the second member has auto": {clusters: defaultToken, joiners: defaultToken, joins: true, before: func(_ *testing.T, c *clustertest.Cluster) {
			restartWith(c, 1, cluster.JoinAuto)
		}},
		"only the first member has auto": {clusters: defaultToken, joiners: defaultToken, joins: true, before: func(_ *testing.T, c *clustertest.Cluster) {
			restartWith(c, 0, cluster.JoinAuto)
		}},
		"after member add": {clusters: defaultToken, joiners: defaultToken, joins: true, before: func(t *testing.T, c *clustertest.Cluster) {
			if _, err := c.Nodes[0].AddMember(t.Context(), c.Config(2).AdvertisePeerURLs); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := startTwoOfThree(t, tc.clusters)
				c.Config(2).Token = tc.joiners
				if tc.before != nil {
					tc.before(t, c)
				}
				if tc.joins {
					begin(t, c, 2).serves()
					return
				}
				begin(t, c, 2).failsWith("witanctl member add NAME " + c.Config(2).AdvertisePeerURLs[0])
				if members := c.Nodes[0].Members(); len(members) != 2 {
					t.Errorf("the cluster has the members %v", members)
				}
			})
		})
	}
}

// The removal has made the peer URL unknown, but the member that comes back to it is not new.
func TestInterruptedReplacementNeedsNoConsent(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		log := nodetest.KeepLog(c, 0)
		c.Restart(0, 1, 2)
		wipe(c, 2)
		c.Host(0).SlowDisk(300 * time.Millisecond)
		c.Host(1).SlowDisk(300 * time.Millisecond)
		first := begin(t, c, 2)
		first.waits(log, "being removed")
		first.stop()
		for i := range 2 {
			c.Stop(i)
			c.Host(i).SlowDisk(0)
		}
		c.PutData(2, "")
		c.Restart(0, 1)
		poll.Until(t, "only the removal has happened", func() bool { return len(c.Nodes[0].Members()) == 2 })
		c.Restart(2)

		// That does not last: after an operator's removal, the URL is new again.
		id := c.Nodes[2].Status().ID
		wipe(c, 2)
		if err := c.Nodes[0].RemoveMember(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		begin(t, c, 2).failsWith("does not let members add themselves")
	})
}

// Release 0.12.0 shows its token only through its member ID.
func TestConsentToARequestWithoutSharesToken(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := startTwoOfThree(t, "production")
		urls := c.Config(2).AdvertisePeerURLs
		join := func() error {
			request := peer.JoinRequest{PeerURLs: urls, Instance: 7, Add: true}
			_, err := peer.Dialer{Network: c.Host(2)}.Join(t.Context(), c.Config(0).AdvertisePeerURLs[0], request)
			return err
		}
		joinWith := func(token string) error {
			l, err := c.Host(2).Listen(t.Context(), urls[0][len("http://"):])
			if err != nil {
				t.Fatal(err)
			}
			server := peer.NewWaitingServer(1, membership.MemberID(urls, token), 1)
			go func() { _ = server.Serve(l) }()
			defer server.Close()
			return join()
		}
		if err := join(); err == nil || errors.As(err, new(*peer.RefusedError)) {
			t.Errorf("a process that is not reachable yet must try again, but got %v", err)
		}
		if err := joinWith("test"); !errors.As(err, new(*peer.RefusedError)) {
			t.Errorf("another token: %v", err)
		}
		if err := joinWith("production"); err != nil {
			t.Errorf("the same token: %v", err)
		}
	})
}
