package simulation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/workload"
)

// servers is a cluster whose members serve both APIs. It implements harness.Subject. Only the test's goroutine may
// call its methods, apart from dial and resolve.
type servers struct {
	t     *testing.T
	world *simtest.World
	nodes *clustertest.Cluster
	logs  io.Writer
	seats []*seat

	shape    harness.Shape
	dir      string // has the data directories
	machines int    // so far
	unseated int    // the number in nodes that no seat has, for a replacement

	patience time.Duration // more time for Heal

	gateway     *gateway.Gateway // nil while it is stopped
	gatewayHost *simtest.Host

	addresses sync.Map // of the client ports, by the HOST:PORT that clients know or that members advertise

	// beside starts what runs beside each member that serves, and returns its end.
	beside func(*seat) (stop func())
}

// seat is a member as clients know it. Its URL stays when another member takes its place, like a name in DNS.
type seat struct {
	harness.Member
	harness.Machine
	disk   *simtest.Disk
	node   int             // its number in servers.nodes
	server *httpapi.Server // nil while it is stopped

	stopBeside func()
}

// startServers starts a cluster, and makes it the subject of run. The members write their logs to logs.
func startServers(t *testing.T, run *harness.Run, shape harness.Shape, logs io.Writer) *servers {
	c := run.Config
	s := &servers{t: t, world: simtest.Of(t), logs: logs, shape: shape, dir: t.TempDir(), unseated: c.Members, gatewayHost: simtest.Of(t).NewHost()}
	s.beside = s.archive
	s.nodes = clustertest.Prepare(t, clustertest.Options{Members: c.Members + 1, Groups: c.Groups, SnapshotCount: uint64(c.SnapshotCount)})
	run.Subject, run.Endpoints = s, &harness.Endpoints{Dialer: s.dial, Gateway: "http://" + gatewayName}
	for i := range c.Members {
		name := fmt.Sprint("m", i)
		s.seats = append(s.seats, &seat{Member: harness.Member{ID: i, Name: name, Client: "http://" + name + ":2379"}, Machine: shape.Machines[i], node: i})
		run.Endpoints.Add(s.seats[i].Client)
	}
	t.Cleanup(func() {
		s.world.Heal()
		s.stopGateway()
		for _, m := range s.seats {
			m.closeServer()
		}
	})
	s.found()
	if err := s.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// logger fails the test if the members' own comparison of their data raises an alarm.
func (s *servers) logger(name string) zerolog.Logger {
	noAlarm := zerolog.HookFunc(func(_ *zerolog.Event, _ zerolog.Level, message string) {
		if message == "another member holds different data" {
			s.t.Errorf("%s: %s", name, message)
		}
	})
	return zerolog.New(s.logs).Hook(noAlarm).Level(zerolog.InfoLevel).With().Timestamp().Str("seat", name).Logger()
}

func (s *servers) node(m *seat) *cluster.Node { return s.nodes.Nodes[m.node] }

func (s *servers) config(m *seat) *cluster.Config { return s.nodes.Config(m.node) }

func (s *servers) host(m *seat) *simtest.Host { return s.nodes.Host(m.node) }

func (s *servers) dial(ctx context.Context, name string) (net.Conn, error) {
	return s.world.Client.Dial(ctx, s.resolve(name))
}

// resolve returns the address of a client port, and any other address as it is.
func (s *servers) resolve(name string) string {
	if address, ok := s.addresses.Load(name); ok {
		return address.(string)
	}
	return name
}

// serve opens the client port of a member that runs.
func (s *servers) serve(m *seat) {
	l := simtest.Listen(s.t, s.host(m))
	config := httpapi.Config{Logger: s.logger(m.Name)}
	if s.shape.Keyed { // v2's clients send passwords only over TLS
		tokens, err := httpapi.ParseTokens("simple", fmt.Sprint(int(workload.TokenTTL.Seconds())))
		must(s.t, err)
		config.ClusterKey, config.UnprotectedAPI, config.BcryptCost, config.Tokens = true, "v2", bcrypt.MinCost, tokens
	}
	server := httpapi.NewServer(s.node(m), config)
	go func() { _ = server.Serve(l) }() // clients notice if it ends
	m.server = server
	m.stopBeside = s.beside(m)
	s.addresses.Store(m.Name+":2379", l.Addr().String())
	s.addresses.Store(procs.Address(s.nodes.Config(m.node).AdvertiseClientURLs[0]), l.Addr().String())
}

// abort closes a server without waiting for the requests in progress.
func abort(closeServer func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	_ = closeServer(ctx) // it reports that it aborted them
}

func (m *seat) closeServer() {
	if m.server != nil {
		m.stopBeside()
		abort(m.server.Close)
		m.server = nil
	}
}

// start starts stopped members together.
func (s *servers) start(seats ...*seat) {
	var nodes []int
	for _, m := range seats {
		nodes = append(nodes, m.node)
	}
	s.nodes.Restart(nodes...)
	for _, m := range seats {
		s.serve(m)
	}
}

// stop stops a member, if it runs.
func (s *servers) stop(m *seat) {
	if m.server != nil {
		s.host(m).SlowDisk(0) // it cannot close on a stalled disk
		m.closeServer()
		s.nodes.Stop(m.node)
	}
}

// wipe stops a member and deletes its data. At its next start it replaces its former self.
func (s *servers) wipe(m *seat) {
	s.stop(m)
	s.nodes.PutData(m.node, "")
	c := s.config(m)
	if c.ReplaceLostSelf, c.InitialCluster = true, s.peers(s.seats...); !s.shape.Keyed {
		c.Join = cluster.JoinAuto
	}
}

// replace adds a member on a new host, removes m through another member, and gives the new one its seat.
func (s *servers) replace(m *seat) {
	added := &seat{Member: m.Member, Machine: m.Machine, node: s.unseated}
	by, old := s.seats[(m.ID+1)%len(s.seats)], s.node(m)
	if by == m {
		by = added
	}
	s.equip(added)
	s.join(added, s.seats)
	poll.UntilNil(s.t, func() error {
		err := s.node(by).RemoveMember(s.t.Context(), old.Status().ID)
		select {
		case <-old.Removed():
			return nil
		default:
			return errors.Join(fmt.Errorf("%s is not removed", m.Name), err)
		}
	})
	s.stop(m)
	s.nodes.PutData(m.node, "")
	s.unseated, m.node, m.disk = m.node, added.node, added.disk
	s.serve(m)
}

// leader returns the seat that leads the v3 API or else the first key group, or nil if there is none.
func (s *servers) leader(v3 bool) *seat {
	for _, m := range s.seats {
		if m.server == nil {
			continue
		}
		if st := s.node(m).Status(); v3 && st.Added[0].Leader == st.ID || !v3 && st.Leader == st.ID {
			return m
		}
	}
	return nil
}

func (s *servers) Members() (all []harness.Member) {
	for _, m := range s.seats {
		all = append(all, m.Member)
	}
	return all
}

// Heal also mends all links and disks, and waits until every voter votes in every group.
func (s *servers) Heal(ctx context.Context) error {
	s.mend()
	defer func() { // last, because Dragonboat syncs under a mutex when it starts a replica, which would stop the clock
		for _, m := range s.seats {
			s.host(m).SlowDisk(m.Sync)
		}
	}()
	s.start(slices.DeleteFunc(slices.Clone(s.seats), func(m *seat) bool { return m.server != nil })...)
	s.startGateway()
	return poll.For(harness.ConvergeTimeout+s.patience, func() error {
		for _, m := range s.seats {
			if err := s.whole(ctx, s.node(m)); err != nil {
				return fmt.Errorf("%s: %w", m.Name, err)
			}
		}
		return nil
	})
}

// whole returns nil if n has all its groups, each with a quorum and the voters of the shape.
func (s *servers) whole(ctx context.Context, n *cluster.Node) error {
	select {
	case err := <-n.Failed():
		s.t.Fatalf("a member failed: %v", err)
	default:
	}
	st := n.Status()
	if len(st.Added) == 0 {
		return errors.New("no group for the v3 API")
	}
	voters := []int{len(st.Meta.Voters), len(st.Added[0].Voters)}
	for _, g := range st.Groups {
		voters = append(voters, len(g.Voters))
	}
	if len(n.Members()) != len(s.seats) || slices.Min(voters) != s.shape.Voters || slices.Max(voters) != s.shape.Voters {
		return fmt.Errorf("%d members, and the groups have %v voters", len(n.Members()), voters)
	}
	return n.Healthy(ctx)
}

func (s *servers) Digests(context.Context) (all []check.Digest, _ error) {
	for _, m := range s.seats {
		st := s.node(m).Status()
		groups := append(st.Groups, cluster.GroupStatus{RaftIndex: st.Added[0].RaftIndex, Hash: st.Added[0].Hash})
		for i, g := range groups {
			all = append(all, check.Digest{Member: m.Name, Group: i, RaftIndex: g.RaftIndex, Hash: fmt.Sprintf("%x", g.Hash)})
		}
	}
	return all, nil
}
