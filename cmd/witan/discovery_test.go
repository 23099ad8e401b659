package main

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlsserver"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// startEtcd starts etcd 3.4 with a fresh data directory.
func startEtcd(t *testing.T, client string, flags ...string) {
	t.Helper()
	launch.ForTest(t, exec.Command(binaries.Program(t, "etcd"), append([]string{
		"--enable-v2", "--data-dir", t.TempDir(), "--listen-client-urls", client, "--advertise-client-urls", client,
	}, flags...)...))
}

// newToken tells a discovery service how many members there will be and returns
// the URL they need.
func newToken(t *testing.T, service, size string) string {
	t.Helper()
	if code, body := put(t, service, "/_etcd/registry/token/_config/size", size); code != http.StatusCreated {
		t.Fatalf("PUT the size: %d %s", code, body)
	}
	return service + "/v2/keys/_etcd/registry/token"
}

// checkCluster writes through each member, reads the key through all, and checks each list of
// members.
func checkCluster(t *testing.T, clients []string) {
	t.Helper()
	for _, c := range clients {
		poll.Until(t, c+" answers", func() bool { _, ok := tryGet(t, c+"/v2/keys/?quorum=true"); return ok })
	}
	for i, c := range clients {
		key := "/written" + string(rune('0'+i))
		// Requests can fail during an election.
		poll.Until(t, "PUT through "+c, func() bool { code, _ := put(t, c, key, c); return code/100 == 2 })
		for _, other := range clients {
			var code int
			var body string
			poll.Until(t, "GET through "+other, func() bool {
				code, body = get(t, other+"/v2/keys"+key+"?quorum=true")
				return code < http.StatusInternalServerError
			})
			if code != http.StatusOK || !strings.Contains(body, `"value":"`+c+`"`) {
				t.Errorf("GET through %s: %d %s", other, code, body)
			}
		}
		var list struct{ Members []json.RawMessage }
		_, body := get(t, c+"/v2/members")
		if err := json.Unmarshal([]byte(body), &list); err != nil || len(list.Members) != len(clients) {
			t.Errorf("%s lists %s", c, body)
		}
	}
}

// TestEtcdThroughWitan makes a cluster of etcd 3.4 with a witan as its
// discovery service.
func TestEtcdThroughWitan(t *testing.T) {
	for _, groups := range []string{"1", "4"} {
		t.Run(groups, func(t *testing.T) {
			service := startProcess(t, t.TempDir(), "--groups", groups)
			u := newToken(t, service.url, "3")
			var clients []string
			for _, name := range []string{"a", "b", "c"} {
				client := freeURL(t)
				startEtcd(t, client, append(peerFlags(t, name), "--discovery", u)...)
				clients = append(clients, client)
			}
			checkCluster(t, clients)
		})
	}
}

// TestWitanThroughEtcd makes a cluster of witans with etcd 3.4 as their
// discovery service, and expects the ids that etcd would give.
func TestWitanThroughEtcd(t *testing.T) {
	service := freeURL(t)
	peer := freeURL(t)
	startEtcd(t, service, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	poll.Until(t, "etcd answers", func() bool { _, ok := tryGet(t, service+"/health"); return ok })
	u := newToken(t, service, "3")
	var members []*process
	for _, name := range []string{"a", "b", "c"} {
		members = append(members, launchMember(t, t.TempDir(), append(peerFlags(t, name), "--discovery", u)...))
	}
	checkCluster(t, ready(t, members))
	for _, m := range members {
		own := m.Cmd.Args[len(m.Cmd.Args)-3]
		if want := discoveredID(own, u); !strings.Contains(m.Log(), `"member":"`+want+`"`) {
			t.Errorf("the member at %s is not %s", own, want)
		}
	}
}

// TestWitanThroughWitan uses witan as the discovery service. One of three members is killed after
// it has registered, and keeps its place. Later members exit or become gateways.
func TestWitanThroughWitan(t *testing.T) {
	service := startProcess(t, t.TempDir())
	u := newToken(t, service.url, "3")

	flagsOf := func(name string) []string {
		return slices.Concat(peerFlags(t, name), clientFlags(t), []string{"--discovery", u})
	}
	dir, flags := t.TempDir(), flagsOf("infra0")
	first := launchMember(t, dir, flags...)
	first.awaitLog(t, "waiting for 2 more")
	first.Stop(t, syscall.SIGKILL)

	members := []*process{launchMember(t, dir, flags...)}
	members[0].awaitLog(t, "is registered already and goes on")
	for _, name := range []string{"infra1", "infra2"} {
		members = append(members, launchMember(t, t.TempDir(), flagsOf(name)...))
		members[len(members)-1].awaitLog(t, "discovery: registered")
	}
	checkCluster(t, ready(t, members))

	fourth := launchMember(t, t.TempDir(), append(flagsOf("infra3"), "--discovery-fallback", "exit")...)
	fourth.AwaitExit(t)
	if got := fourth.Cmd.ProcessState.ExitCode(); got != exitFailed {
		t.Errorf("the fourth ended with %d", got)
	}
	if !strings.Contains(fourth.Log(), "discovery: cluster is full: the 3 members of "+u+" are known and this one is not among them; ") {
		t.Errorf("the fourth does not say why")
	}

	gateway := startProcess(t, t.TempDir(), flagsOf("infra4")...)
	poll.Until(t, "the fifth forwards", func() bool { _, ok := tryGet(t, gateway.url+"/v2/keys/written0"); return ok })
	gateway.awaitLog(t, "falling back to proxy")
	gateway.awaitLog(t, "proxy: endpoints found")

	// From now on the service is not needed.
	service.Stop(t, syscall.SIGTERM)
	members[0].Stop(t, syscall.SIGTERM)
	again := startProcess(t, dir, flags...)
	if !strings.Contains(again.Log(), "--discovery and --discovery-srv are ignored: "+dir+" holds a member") {
		t.Errorf("nothing is said about --discovery")
	}
}

// TestLostDataThroughDiscovery starts a member again whose data is gone. Its
// registration is still there, but the others know that it is not new.
func TestLostDataThroughDiscovery(t *testing.T) {
	service := startProcess(t, t.TempDir())
	u := newToken(t, service.url, "3")
	var members []*process
	var flags [][]string
	for _, name := range []string{"a", "b", "c"} {
		flags = append(flags, append(peerFlags(t, name), "--discovery", u, "--discovery-fallback", "exit"))
		members = append(members, launchMember(t, t.TempDir(), flags[len(flags)-1]...))
	}
	checkCluster(t, ready(t, members))
	members[1].Stop(t, syscall.SIGKILL)

	lost := launchMember(t, t.TempDir(), flags[1]...)
	lost.AwaitExit(t)
	if got := lost.Cmd.ProcessState.ExitCode(); got != exitFailed || !strings.Contains(lost.Log(), "has already been bootstrapped") {
		t.Errorf("the member without its data ended with %d", got)
	}

	replaced := launchMember(t, t.TempDir(), append(flags[1], "--initial-cluster-state", "auto", "--replace-lost-self")...)
	checkCluster(t, []string{members[0].url, ready(t, []*process{replaced})[0], members[2].url})
}

// TestStopWhileDiscovering stops a member that waits for others, and one whose discovery service is
// down.
func TestStopWhileDiscovering(t *testing.T) {
	service := startProcess(t, t.TempDir())
	for u, said := range map[string]string{
		newToken(t, service.url, "2"):       "discovery: found 1 peer(s), waiting for 1 more",
		freeURL(t) + "/v2/keys/nobody/here": "discovery failed and will try again",
	} {
		p := launchMember(t, t.TempDir(), append(peerFlags(t, "a"), "--discovery", u)...)
		p.awaitLog(t, said)
		begun := time.Now()
		if status := p.Stop(t, syscall.SIGTERM); !status.Signaled() || status.Signal() != syscall.SIGTERM {
			t.Errorf("ended with %v", p.Cmd.ProcessState)
		}
		if took := time.Since(begun); took > 30*time.Second {
			t.Errorf("ended after %v", took)
		}
		if !strings.Contains(p.Log(), "stopped before the member had started") {
			t.Error("the log does not say that it was told to stop")
		}
	}
}

// TestDiscoveryErrors checks the exit status and the message when discovery fails.
func TestDiscoveryErrors(t *testing.T) {
	service := startProcess(t, t.TempDir())
	u := newToken(t, service.url, "many")
	for flags, want := range map[string]string{
		"--discovery " + service.url + "/v2/keys/none": "discovery: size key not found: ",
		"--discovery " + u:                                                 `discovery: size key is bad: ` + u + `/_config/size is \"many\"`,
		"--discovery " + service.url:                                       "--discovery: " + service.url + " is not the URL of a token",
		"--discovery " + service.url + "/version":                          "discovery: bad discovery endpoint: ",
		"--discovery " + u + " --initial-cluster-state existing":           "--discovery finds the members of a new cluster; to join a running one",
		"--discovery " + u + " --discovery-proxy socks5://127.0.0.1:1":     "is not the address of an HTTP proxy",
		"--discovery-srv witan.invalid --name a --discovery-srv-name blue": "--discovery-srv: neither _etcd-server-ssl-blue._tcp.witan.invalid nor ",
	} {
		t.Run(flags, func(t *testing.T) {
			if strings.Contains(flags, "-srv") {
				if _, _, err := net.DefaultResolver.LookupSRV(t.Context(), "etcd-server-blue", "tcp", "witan.invalid"); !isNotFound(err) {
					t.Skipf("SKIPPED: this machine's DNS does not deny names: %v", err)
				}
			}
			p := launchMember(t, t.TempDir(), append(peerFlags(t, "a"), strings.Fields(flags)...)...)
			p.AwaitExit(t)
			if got := p.Cmd.ProcessState.ExitCode(); got != exitFailed || !strings.Contains(p.Log(), want) {
				t.Errorf("status %d, want %d and %q", got, exitFailed, want)
			}
		})
	}
}

func isNotFound(err error) bool {
	var failure *net.DNSError
	return errors.As(err, &failure) && failure.IsNotFound
}

// TestDiscoverySRV makes a cluster of members that know nothing but a domain.
func TestDiscoverySRV(t *testing.T) {
	launch.SkipIfShort(t) // its members are in this process, but elect in real time
	peers := []string{freeURL(t), freeURL(t), freeURL(t)}
	resolver := srvResolver(t, peers)
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	members := make([]*member, len(peers))
	errs := make([]error, len(peers))
	var starting sync.WaitGroup
	for i, peer := range peers {
		c, _, err := config.Parse([]string{
			"--name", "infra" + string(rune('0'+i)), "--data-dir", t.TempDir(), "--discovery-srv", "example.com",
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
			"--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:2379",
		}, nil)
		if err := errors.Join(err, c.Validate(), c.ValidateStart()); err != nil {
			t.Fatal(err)
		}
		s := testService(t, c)
		s.resolver = resolver
		starting.Go(func() { members[i], errs[i] = s.openMember(ctx) })
	}
	starting.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	var clients []string
	for _, p := range members {
		defer func() {
			if err := p.close(); err != nil {
				t.Errorf("close: %v", err)
			}
		}()
		clients = append(clients, "http://"+p.clients[0].Addr().String())
	}
	checkCluster(t, clients)
	for i := range peers {
		name := `"name":"infra` + string(rune('0'+i)) + `"`
		poll.Until(t, name, func() bool { body, _ := tryGet(t, clients[0]+"/v2/members"); return strings.Contains(body, name) })
	}
}

// The SRV records of example.com name localhost, so that is the host for which the other member needs a
// certificate (docs/without-key.md). The same holds for a host that a flag names.
func TestCertificateNameOfFirstContact(t *testing.T) {
	ca := tlstest.NewCA(t)
	own := ca.Issue("own")
	const asMember = "--name own --listen-peer-urls $OWN --initial-advertise-peer-urls $OWN "
	for _, args := range []string{
		asMember + "--discovery-srv example.com",
		asMember + "--initial-cluster own=$OWN,other=$OTHER --initial-cluster-state existing",
		"--proxy on --discovery-srv example.com",
		"--proxy on --join $OTHER",
	} {
		for name, accepted := range map[string]bool{"localhost": true, "example.com": false} {
			t.Run(args+" with "+name, func(t *testing.T) {
				other := tlsserver.Start(t, ca.Issue("other", tlsserver.For(name)).Certificate, http.NotFound)
				ownURL, otherURL := "https://localhost:"+strconv.Itoa(int(portOf(freeURL(t)))), other.URL("localhost")
				line := strings.NewReplacer("$OWN", ownURL, "$OTHER", otherURL).Replace(args)
				c, _, err := config.Parse(slices.Concat(strings.Fields(line), certFlags("peer-", ca, own), []string{
					"--data-dir", t.TempDir(), "--listen-client-urls", "http://127.0.0.1:0", "--advertise-client-urls", "http://127.0.0.1:2379",
				}), nil)
				if err := errors.Join(err, c.Validate(), c.ValidateStart()); err != nil {
					t.Fatal(err)
				}
				s := testService(t, c)
				var running sync.WaitGroup
				if c.IsGateway() {
					s.resolver = srvResolver(t, []string{otherURL})
					running.Go(func() { t.Log("the gateway has stopped:", s.runGateway(t.Context())) })
				} else {
					s.resolver = srvResolver(t, []string{otherURL, ownURL})
					running.Go(func() { // the other side is no member, so this waits until the test ends
						_, err := s.openMember(t.Context())
						t.Log("the member has stopped:", err)
					})
				}
				t.Cleanup(running.Wait)
				other.Expect(t, accepted)
			})
		}
	}
}

// srvResolver returns a resolver whose only records are SRV records of example.com, for localhost
// and the ports of peers. All peers have the same scheme.
func srvResolver(t *testing.T, peers []string) *net.Resolver {
	t.Helper()
	name := "_etcd-server._tcp.example.com."
	if config.IsHTTPS(peers[0]) {
		name = "_etcd-server-ssl._tcp.example.com."
	}
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		for buf := make([]byte, 1500); ; {
			n, from, err := conn.ReadFrom(buf)
			if err != nil {
				return
			}
			var m dnsmessage.Message
			if m.Unpack(buf[:n]) != nil {
				continue
			}
			q := m.Questions[0]
			m.Response, m.Additionals = true, nil
			if q.Name.String() != name {
				m.RCode = dnsmessage.RCodeNameError
			} else {
				for _, peer := range peers {
					m.Answers = append(m.Answers, dnsmessage.Resource{
						Header: dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET},
						Body:   &dnsmessage.SRVResource{Target: dnsmessage.MustNewName("localhost."), Port: portOf(peer)},
					})
				}
			}
			if reply, err := m.Pack(); err == nil {
				_, _ = conn.WriteTo(reply, from)
			}
		}
	}()
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", conn.LocalAddr().String())
	}}
}

func portOf(raw string) uint16 {
	u, err := url.Parse(raw)
	if err != nil {
		return 0
	}
	port, err := net.LookupPort("tcp", u.Port())
	if err != nil {
		return 0
	}
	return uint16(port)
}

// discoveredID returns the hexadecimal ID of a member with one peer URL.
func discoveredID(peer, token string) string {
	return strconv.FormatUint(cluster.MemberID([]string{peer}, token), 16)
}
