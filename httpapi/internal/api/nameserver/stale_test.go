package nameserver_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/gateway"
	"github.com/witan-kv/witan/httpapi/internal/api/nameserver"
	"github.com/witan-kv/witan/httpapi/internal/api/services"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

const (
	maxStale = 10 * time.Second
	groups   = 2
)

// member is the ways in which clients find the service web at one member.
type member struct {
	*cluster.Node
	host         *simtest.Host
	address      string
	log          simtest.Log
	dns, lenient func() string // with and without MaxStale
	polled       func() string // the DNS of a gateway that reaches only this member
}

// oneMember is the transport of such a gateway.
type oneMember struct {
	http.RoundTripper
	address string
}

func (o oneMember) RoundTrip(r *http.Request) (*http.Response, error) {
	r.URL.Scheme, r.URL.Host = "http", o.address
	return o.RoundTripper.RoundTrip(r)
}

func follow(t *testing.T, c *clustertest.Cluster, i int) *member {
	m := &member{Node: c.Nodes[i], host: c.Host(i), address: apitest.ServeMember(t, c, i, httpapi.Config{})}
	guard, strict := access.New(access.Config{Users: m.Node}), nameserver.Config{Domain: "witan", MaxStale: maxStale}
	m.dns = nameserver.FollowWithoutPort(t, strict, zerolog.New(&m.log), nameserver.NewMemberSource(services.NewPolicy(m.Node, guard), guard, ""))
	m.lenient = nameserver.FollowWithoutPort(t, nameserver.Config{Domain: "witan"}, zerolog.Nop(), nameserver.NewMemberSource(services.NewPolicy(m.Node, guard), guard, ""))
	transport := oneMember{simtest.Transport(t, simtest.NetworkOf(t)), m.address}
	m.polled = nameserver.FollowWithoutPort(t, strict, zerolog.Nop(), nameserver.NewPollSource(transport, "", ""))
	return m
}

// set writes a key below /services, and returns the group that has them all.
func (m *member) set(t *testing.T, key, value string) (group int) {
	t.Helper()
	a, err := m.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/services/" + key), Value: value}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return int(a.Index % groups)
}

// keepsAnswering fails unless the members' DNS has one of the addresses at every moment of d.
func keepsAnswering(t *testing.T, d time.Duration, members []*member, addresses ...string) {
	t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		for _, m := range members {
			if got := m.dns(); !slices.Contains(addresses, got) {
				t.Fatalf("%s answers %s", m.address, got)
			}
		}
	}
}

func awaitAll(t *testing.T, members []*member, address string) {
	t.Helper()
	for _, m := range members {
		poll.Until(t, m.address+" answers "+address, func() bool { return m.dns() == address && m.polled() == address && m.lenient() == address })
		apitest.Expect(t, m.address, "GET "+targets, "", http.StatusOK, address)
	}
}

const targets = "/v2/services?format=prometheus&maxStale=10s"

// expectStale fails unless the member gives out its old address only to those who set no limit.
func (m *member) expectStale(t *testing.T, old string) {
	t.Helper()
	if m.dns() != "SERVFAIL" || m.polled() != "SERVFAIL" || m.lenient() != old {
		t.Errorf("the member answers %s, its gateway %s, and without a limit %s", m.dns(), m.polled(), m.lenient())
	}
	apitest.Expect(t, m.address, "GET "+targets, "", http.StatusServiceUnavailable, "within maxStale (10s)")
	apitest.Expect(t, m.address, "GET /v2/services?maxStale=1h", "", http.StatusOK, old)
	apitest.Expect(t, m.address, "GET /v2/services", "", http.StatusOK, old)
}

func TestMaxStale(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups})
		members := []*member{follow(t, c, 0), follow(t, c, 1), follow(t, c, 2)}
		group := members[0].set(t, "web/a", "10.0.0.1:80")
		if group == 0 {
			t.Fatal("the services must not be in the first group, whose leader the member calls its own")
		}
		leaderFirst := func() {
			i := slices.IndexFunc(members, func(m *member) bool { s := m.Status(); return s.Groups[group].Leader == s.ID })
			members[0], members[i] = members[i], members[0]
		}
		awaitAll(t, members, "10.0.0.1")

		t.Log("an idle cluster is not stale")
		keepsAnswering(t, maxStale+time.Second, members, "10.0.0.1")
		for _, m := range members {
			if got := m.polled(); got != "10.0.0.1" {
				t.Errorf("a gateway answers %s", got)
			}
			apitest.Expect(t, m.address, "GET /v2/services?maxStale=1ns", "", http.StatusOK, "10.0.0.1")
		}

		t.Log("a member hears the leader, and is far behind")
		leaderFirst()
		leader, slow := members[0], members[1]
		leader.host.SetLink(slow.host, simtest.Link{BytesPerSecond: 200 << 10})
		for range 24 { // for 15 s
			leader.set(t, "_bulk", strings.Repeat("x", 128<<10))
		}
		leader.set(t, "web/a", "10.0.0.2:80")
		keepsAnswering(t, maxStale, []*member{leader, members[2]}, "10.0.0.1", "10.0.0.2")
		if got := slow.Status().Groups[group].Leader; got != leader.Status().ID {
			t.Errorf("the slow member follows %x", got)
		}
		slow.expectStale(t, "10.0.0.1")
		simtest.Of(t).Heal()
		awaitAll(t, members, "10.0.0.2")

		t.Log("the leader is cut off, and the others elect another without a gap in their answers")
		leaderFirst()
		cut, others := members[0], members[1:]
		simtest.Partition([]*simtest.Host{cut.host}, []*simtest.Host{others[0].host, others[1].host})
		keepsAnswering(t, maxStale/2, members, "10.0.0.2")
		keepsAnswering(t, maxStale/2, others, "10.0.0.2")
		cut.expectStale(t, "10.0.0.2")
		apitest.Expect(t, cut.address, "GET /v2/services?wait=true&maxStale=1s", "", http.StatusServiceUnavailable, "within maxStale (1s)")
		others[0].set(t, "web/a", "10.0.0.3:80")
		awaitAll(t, others, "10.0.0.3")
		poll.Until(t, "it is logged", func() bool { return len(cut.log.With("older than --dns-max-stale")) == 1 })
		// A gateway leaves out the member, whichever it asks first.
		front := apitest.ServeGatewayWith(t, gateway.Config{}, "http://"+cut.address, "http://"+others[0].address)
		apitest.Expect(t, front, "GET "+targets, "", http.StatusOK, "10.0.0.3")

		t.Log("DNS that begins without a quorum has nothing to answer")
		guard := access.New(access.Config{Users: cut.Node})
		late := nameserver.FollowWithoutPort(t, nameserver.Config{Domain: "witan", MaxStale: time.Hour}, zerolog.Nop(),
			nameserver.NewMemberSource(services.NewPolicy(cut.Node, guard), guard, ""))
		if time.Sleep(time.Second); late() != "SERVFAIL" {
			t.Errorf("it answers %s", late())
		}
		simtest.Of(t).Heal()
		awaitAll(t, members, "10.0.0.3")
		poll.Until(t, "it does not wait for a part of its hour", func() bool { return late() == "10.0.0.3" })
	})
}

func TestInstanceOfV3(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		members := []*member{follow(t, c, 0), follow(t, c, 1)}
		space := apitest.AwaitV3(t, c.Nodes[0])
		if _, err := space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 1, TTL: 5}); err != nil {
			t.Fatal(err)
		}
		if _, err := space.Put(t.Context(), &pb.PutRequest{Key: []byte("/services/web/a"), Value: []byte(`{"Addr":"10.0.0.1:80"}`), Lease: 1}); err != nil {
			t.Fatal(err)
		}
		awaitAll(t, members, "10.0.0.1")
		for _, m := range members {
			poll.Until(t, "the lease's end removes it", func() bool { return m.dns() == "NXDOMAIN" && m.polled() == "NXDOMAIN" && m.lenient() == "NXDOMAIN" })
		}
	})
}
