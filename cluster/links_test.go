package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// writeThrough writes with both APIs through each member that runs.
func writeThrough(t *testing.T, nodes ...*cluster.Node) {
	t.Helper()
	for _, n := range nodes {
		if n != nil {
			mustPut(t, n, "/k", "v")
			nodetest.V3Put(t, nodetest.Space(t, n), "k", "v", 0)
		}
	}
}

// leadersAndTerms returns the distinct leaders of all groups as n sees them, and the sum of the terms.
func leadersAndTerms(n *cluster.Node) (leaders []uint64, terms uint64) {
	s := n.Status()
	leaders, terms = []uint64{s.Meta.Leader, s.Added[0].Leader}, s.Meta.Term+s.Added[0].Term
	for _, g := range s.Groups {
		leaders, terms = append(leaders, g.Leader), terms+g.Term
	}
	slices.Sort(leaders)
	return slices.Compact(leaders), terms
}

func expectOnlyLeader(t *testing.T, n *cluster.Node) {
	t.Helper()
	if leaders, _ := leadersAndTerms(n); !slices.Equal(leaders, []uint64{n.Status().ID}) {
		t.Errorf("the leaders are %x, want only %x", leaders, n.Status().ID)
	}
}

func expectNoMoves(t *testing.T, n *cluster.Node) {
	t.Helper()
	_, before := leadersAndTerms(n)
	time.Sleep(20 * time.Second)
	if _, after := leadersAndTerms(n); after != before {
		t.Errorf("the terms have risen by %d", after-before)
	}
}

func TestQuietClusterNeedsNoNewConnection(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		letLeadAll(t, c.Nodes[0])
		time.Sleep(time.Second)
		for i := range 9 {
			c.Host(i/3).SetLink(c.Host(i%3), simtest.Link{Firewall: simtest.DropNew})
		}
		time.Sleep(200 * time.Second) // beyond all idle timeouts
		writeThrough(t, c.Nodes...)
		if up, failing := sumGauge(t, c.Nodes[1], "witan_peer_up"), sumGauge(t, c.Nodes[1], "witan_peer_connect_error"); up != 2 || failing != 2 {
			t.Errorf("%v peers are up, and %v take no new connection", up, failing)
		}
		if err := c.Nodes[0].MoveLeader(t.Context(), c.Nodes[1].Status().ID); err != nil {
			t.Fatal(err)
		}
		c.Stop(1)
		time.Sleep(100 * time.Millisecond) // too short for an election
		expectOnlyLeader(t, c.Nodes[2])
		writeThrough(t, c.Nodes...)
	})
}

// tappedHost is the network of a member. It resolves names of the form IP.test, and keeps the connections.
type tappedHost struct {
	*simtest.Host
	silent atomic.Bool // DNS gives no response
	conns  sync.Map    // the address of each net.Conn
}

func (h *tappedHost) Dial(ctx context.Context, address string) (net.Conn, error) {
	if strings.Contains(address, ".test") && h.silent.Load() {
		<-ctx.Done()
		return nil, &net.DNSError{Name: address, IsTimeout: true}
	}
	conn, err := h.Host.Dial(ctx, strings.Replace(address, ".test", "", 1))
	if err == nil {
		h.conns.Store(conn, address)
	}
	return conn, err
}

// startTapped starts three members, whose peer URLs have a suffix behind the IP address.
func startTapped(t *testing.T, suffix string) (c *clustertest.Cluster, hosts []*tappedHost) {
	c = clustertest.Prepare(t, clustertest.Options{Members: 3})
	for i := range c.Nodes {
		cfg := c.Config(i)
		hosts = append(hosts, &tappedHost{Host: c.Host(i)})
		cfg.PeerNetwork, cfg.AdvertisePeerURLs = hosts[i], []string{strings.Replace(cfg.ListenPeerURLs[0], ":1", suffix+":1", 1)}
		cfg.InitialCluster[i].URLs = cfg.AdvertisePeerURLs
	}
	c.Restart(0, 1, 2)
	letLeadAll(t, c.Nodes[0])
	time.Sleep(5 * time.Second)
	return c, hosts
}

func TestMembersRestartWhileDNSIsSilent(t *testing.T) {
	simtest.Long(t)
	// Comparisons of URLs use the resolver of the process. Its first lookup makes channels, which must belong to no bubble.
	defer func(r *net.Resolver) { net.DefaultResolver = r }(net.DefaultResolver)
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }}
	_, _ = net.DefaultResolver.LookupHost(t.Context(), "first.test")
	simtest.Run(t, func(t *testing.T) {
		c, hosts := startTapped(t, ".test")
		for _, h := range hosts {
			h.silent.Store(true)
		}
		for i := range c.Nodes {
			c.Stop(i)
			writeThrough(t, c.Nodes...)
			c.Restart(i)
			writeThrough(t, c.Nodes...)
			time.Sleep(5 * time.Second)
		}
		during := sumGauge(t, c.Nodes[0], "witan_peer_dns_outage")
		hosts[0].silent.Store(false)
		time.Sleep(40 * time.Second)
		if after := sumGauge(t, c.Nodes[0], "witan_peer_dns_outage"); during != 2 || after != 0 {
			t.Errorf("the outage is reported for %v peers, and after its end for %v", during, after)
		}
	})
}

// A firewall that is turned on may also end some of the open connections.
func TestAnyOpenConnectionCarriesWrites(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, hosts := startTapped(t, "")
		hosts[1].SetLink(hosts[0].Host, simtest.Link{Firewall: simtest.DropNew})
		open := 0
		for key, address := range hosts[1].conns.Range {
			conn := key.(net.Conn)
			if _, err := conn.Write(nil); errors.Is(err, net.ErrClosed) || "http://"+address.(string) != c.Config(0).AdvertisePeerURLs[0] {
				continue
			}
			if open++; open > 1 {
				conn.Close()
			}
		}
		if time.Sleep(5 * time.Second); open < 2 {
			t.Fatalf("%d connections were open", open)
		}
		writeThrough(t, c.Nodes[1])
		expectOnlyLeader(t, c.Nodes[0])
	})
}

func TestDefaultGroupsKeepOneLeader(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		leader := func() *cluster.Node {
			time.Sleep(10 * time.Second)
			return c.Nodes[slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return n.Status().Added[0].Leader == n.Status().ID })]
		}
		lost := leader()
		for range 6 { // so all members come to count as failing
			i := slices.Index(c.Nodes, lost)
			simtest.Partition([]*simtest.Host{c.Host(i)}, []*simtest.Host{c.Host((i + 1) % 3), c.Host((i + 2) % 3)})
			lost = leader()
			expectOnlyLeader(t, lost)
			simtest.Of(t).Heal()
			time.Sleep(2 * time.Second)
		}
		expectNoMoves(t, lost)
	})
}

func TestBrokenLinkBetweenLeaders(t *testing.T) {
	t.Parallel()
	for name, ways := range map[string][2]simtest.Link{
		"cut": {{Cut: true}, {Cut: true}}, "closed there": {{Firewall: simtest.DropAll}, {}}, "closed back": {{}, {Firewall: simtest.DropAll}},
	} {
		for _, groups := range []int{1, 4} {
			t.Run(fmt.Sprint(name, ", groups=", groups), func(t *testing.T) {
				if name != "cut" {
					simtest.Long(t)
				}
				simtest.Run(t, func(t *testing.T) {
					c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
					enableV3Auth(t, c.Nodes[0])
					letLeadAll(t, c.Nodes[0])
					poll.Until(t, "m1 leads the meta group", c.Nodes[1].LeadMeta)
					c.Host(0).SetLink(c.Host(1), ways[0])
					c.Host(1).SetLink(c.Host(0), ways[1])
					time.Sleep(10 * time.Second)
					ready := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *cluster.Node) bool { return n.Healthy(t.Context()) != nil })
					if writeThrough(t, ready...); len(ready) < 2 {
						t.Errorf("%d members are ready", len(ready))
					}
					time.Sleep(10 * time.Second)
					expectNoMoves(t, c.Nodes[2])
				})
			})
		}
	}
}

func TestPriorityCutsNoMemberOff(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		c.Config(1).LeaderPriority = 1
		c.Restart(0, 1, 2)
		letLeadAll(t, c.Nodes[0])
		poll.Until(t, "m0 leads the meta group", c.Nodes[0].LeadMeta)
		c.Stop(1)
		simtest.Partition([]*simtest.Host{c.Host(1)}, []*simtest.Host{c.Host(2)})
		c.Restart(1)
		expectNoMoves(t, c.Nodes[0])
		simtest.Of(t).Heal()
		time.Sleep(5 * time.Second)
		expectOnlyLeader(t, c.Nodes[1])
	})
}

func TestRemovalNeedsLinksBetweenTheRest(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		letLeadAll(t, c.Nodes[0])
		time.Sleep(5 * time.Second)
		c.Host(1).SetLink(c.Host(2), simtest.Link{Firewall: simtest.DropAll})
		time.Sleep(15 * time.Second)
		for i, n := range c.Nodes {
			if err := n.RemoveMember(t.Context(), c.Nodes[0].Status().ID); err == nil || !strings.Contains(err.Error(), "would be left") {
				t.Fatalf("the removal through m%d: %v", i, err)
			}
		}
		writeThrough(t, c.Nodes...)
		if err := c.Nodes[0].RemoveMember(t.Context(), c.Nodes[2].Status().ID); err != nil {
			t.Errorf("the removal of an end of the link: %v", err)
		}
	})
}
