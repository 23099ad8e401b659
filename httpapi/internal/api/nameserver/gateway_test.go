package nameserver_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/api/nameserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// polling is the DNS of a gateway, which a test moves from member to member and step by step.
type polling struct {
	oneMember
	t      *testing.T
	user   string
	source nameserver.Source
	update func(nameserver.Snapshot) string
	bytes  int64 // of the last response

	confirmAfter time.Duration
}

func newPolling(t *testing.T, address, user string) *polling {
	p := &polling{oneMember: oneMember{simtest.Transport(t, simtest.NetworkOf(t)), address}, t: t, user: user, update: nameserver.Updated()}
	p.source = nameserver.NewPollSource(p, user, "pw")
	p.expect("the start", "all")
	return p
}

func (p *polling) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := p.oneMember.RoundTrip(r)
	if err == nil {
		p.bytes = resp.ContentLength
	}
	return resp, err
}

// expect polls once. It must get the services in want, or "all", and then have the zone of a new gateway.
func (p *polling) expect(after, want string) {
	p.t.Helper()
	s, err := p.source.Next(p.t.Context(), p.confirmAfter)
	all, errAll := nameserver.NewPollSource(p.oneMember, p.user, "pw").Next(p.t.Context(), 0)
	if err != nil || errAll != nil {
		p.t.Fatalf("after %s: %v, %v", after, err, errAll)
	}
	got := "all"
	if s.Partial {
		var names []string
		for _, one := range s.Services {
			names = append(names, one.Name)
		}
		got = fmt.Sprint(names)
	}
	if got != want {
		p.t.Errorf("after %s: got %s, want %s", after, got, want)
	}
	if got, want := p.update(s), nameserver.Updated()(all); got != want {
		p.t.Fatalf("after %s: got\n%s\nwant\n%s", after, got, want)
	}
}

func TestGatewayGetsAChangeInTheSameBytesBesideMoreServices(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Groups: groups})
		m := &member{Node: c.Nodes[0]}
		apitest.AwaitV3(t, m.Node)
		address := apitest.ServeMember(t, c, 0, httpapi.Config{})
		bytesBeside := func(services int) int64 {
			for i := range services {
				m.set(t, fmt.Sprint("other-", i, "/a"), "10.0.0.1:80")
			}
			p := newPolling(t, address, "")
			m.set(t, "web/a", fmt.Sprint("10.0.0.2:", services))
			p.expect("a change", "[web]")
			return p.bytes
		}
		if few, many := bytesBeside(5), bytesBeside(50); many > few+5 { // numbers get longer
			t.Errorf("%d bytes beside 5 services, and %d beside 50", few, many)
		}
	})
}

func TestGatewayMissesNoChange(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const history = 20
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups, EventHistory: history})
		m, space := &member{Node: c.Nodes[0]}, apitest.AwaitV3(t, c.Nodes[0])
		var addresses []string
		for i, node := range c.Nodes {
			apitest.AwaitV3(t, node)
			addresses = append(addresses, apitest.ServeMember(t, c, i, httpapi.Config{}))
		}
		putV3 := func(key, value string) int64 {
			resp, err := space.Put(t.Context(), &pb.PutRequest{Key: []byte("/services/" + key), Value: []byte(value)})
			if err != nil {
				t.Fatal(err)
			}
			return resp.Header.Revision
		}
		m.set(t, "web/a", "10.0.0.1:80")
		m.set(t, "db/a", "10.0.0.2:80")
		p := newPolling(t, addresses[0], "")
		expectAt := func(i int, after, want string) {
			t.Helper()
			time.Sleep(time.Second) // for all members to apply
			p.address = addresses[i]
			p.expect(after, want)
		}

		putV3("cache/a", `{"address":"10.0.0.3:80"}`)
		if _, err := m.Do(t.Context(), store.Command{Op: store.OpDelete, Key: store.ParseKey("/services/db"), Recursive: true}, 0); err != nil {
			t.Fatal(err)
		}
		expectAt(1, "changes in both APIs, at another member", "[cache db]")
		expectAt(1, "no change", "[]")

		p.confirmAfter = time.Second
		m.set(t, "db/a", "10.0.0.2:80")
		putV3("cache/b", `{"address":"10.0.0.3:81"}`)
		p.expect("changes that a quorum confirms", "[cache db]")
		for _, key := range []string{"/a", "/b", "/c", "/d"} { // in all groups
			if _, err := m.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey(key)}, 0); err != nil {
				t.Fatal(err)
			}
			p.expect("a write beside the services", "[]")
		}
		p.confirmAfter = 0

		for i, write := range []func(){func() { m.set(t, "web/b", "10.0.0.4:80") }, func() { putV3("web/c", `{"address":"10.0.0.5:80"}`) }} {
			simtest.Partition([]*simtest.Host{c.Host(2)}, []*simtest.Host{c.Host(0), c.Host(1)})
			time.Sleep(10 * time.Second) // for elections
			write()
			expectAt(0, fmt.Sprint("write ", i), "[web]")
			p.address = addresses[2]
			for range 2 {
				if _, err := p.source.Next(t.Context(), 0); err == nil {
					t.Errorf("a member that lacks write %d has replaced the list", i)
				}
			}
			expectAt(0, "the move back", "all")
			simtest.Of(t).Heal()
			time.Sleep(10 * time.Second)
		}

		m.set(t, "web/a", "10.0.0.6:80")
		for i := range 10 * history {
			m.set(t, "_hidden", fmt.Sprint(i))
		}
		expectAt(0, "a cut in v2's history", "all")

		putV3("cache/a", `{"address":"10.0.0.7:80"}`)
		putV3("_hidden", "")
		if _, err := space.Compact(t.Context(), &pb.CompactionRequest{Revision: putV3("_hidden", "")}); err != nil {
			t.Fatal(err)
		}
		expectAt(0, "a compaction of v3", "all")

		backup, _ := clustertest.Backup(t, m.Node)
		m.set(t, "lost/a", "10.0.0.8:80")
		expectAt(0, "a write after a backup", "[lost]")
		restored := clustertest.Restore(t, clustertest.Options{Groups: groups}, backup)
		apitest.AwaitV3(t, restored.Nodes[0])
		addresses[0] = apitest.ServeMember(t, restored, 0, httpapi.Config{})
		expectAt(0, "the restore", "all")
	})
}

func TestGatewayGetsOnlyWhatItsUserMayRead(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		m := &member{Node: c.Nodes[0]}
		apitest.AwaitV3(t, m.Node)
		apitest.AddUser(t, m.Node, "dns", "/services/web/*", "")
		apitest.EnableAuth(t, m.Node)
		p := newPolling(t, apitest.ServeMember(t, c, 0, httpapi.Config{}), "dns")
		m.set(t, "db/a", "10.0.0.1:80")
		m.set(t, "web/a", "10.0.0.2:80")
		p.expect("changes", "[web]")
		db := v2auth.Permissions{Read: []string{"/services/db/*"}}
		apitest.ChangeAuth(t, m.Node, v2auth.Command{Op: v2auth.OpUpdateRole, Name: "dns", Grant: db})
		p.expect("a grant", "all")
		m.set(t, "db/a", "10.0.0.3:80")
		apitest.ChangeAuth(t, m.Node, v2auth.Command{Op: v2auth.OpUpdateRole, Name: "dns", Revoke: db})
		p.expect("a revocation", "all")
	})
}
