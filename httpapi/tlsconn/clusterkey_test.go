package tlsconn_test

import (
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/util/pemfile"
)

// generations returns a new key, and that key after each step of a rotation.
func generations(t *testing.T) (first, rotating, second *clusterkey.Key) {
	t.Helper()
	first, err := clusterkey.New()
	check(t, err)
	rotating, err = first.Rotate()
	check(t, err)
	second, err = rotating.Finish()
	check(t, err)
	return first, rotating, second
}

func saveKey(t *testing.T, path string, key *clusterkey.Key) {
	t.Helper()
	text, err := key.Encode()
	check(t, err)
	check(t, os.WriteFile(path, text, 0o600))
}

func keyed(t *testing.T, key *clusterkey.Key, peers bool) tlsconn.Config {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cluster.key")
	saveKey(t, path, key)
	return tlsconn.Config{ClusterKey: path, Peers: peers, Listens: true, AutoHosts: []string{"127.0.0.1"}, HandshakeTimeout: time.Hour}
}

func issue(t *testing.T, ca *clusterkey.CA, s clusterkey.Subject) *tls.Certificate {
	t.Helper()
	cert, err := ca.Issue(s, time.Now(), time.Hour)
	check(t, err)
	return cert
}

func showing(cert *tls.Certificate, trusted *clusterkey.CA) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: pemfile.Pool(trusted.Trusted()), ClientSessionCache: tls.NewLRUClientSessionCache(1),
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil },
	}
}

func TestClusterKeyAdmits(t *testing.T) {
	key, _, _ := generations(t)
	other, _, _ := generations(t)
	certs := map[string]*tls.Certificate{
		"none":       {},
		"root":       issue(t, key.Clients, clusterkey.User("root")),
		"alice":      issue(t, key.Clients, clusterkey.User("alice")),
		"gateway":    issue(t, key.Clients, clusterkey.Server([]string{"127.0.0.1"})),
		"behind-nat": issue(t, key.Peers, clusterkey.Peer([]string{"192.0.2.1"})),
		"other-root": issue(t, other.Clients, clusterkey.User("root")),
		"other-peer": issue(t, other.Peers, clusterkey.Peer([]string{"127.0.0.1"})),
	}
	for admitted, change := range map[string]func(*tlsconn.Config){
		"none root alice": func(*tlsconn.Config) {},
		"root alice":      func(c *tlsconn.Config) { c.RequireCert = true },
		"alice":           func(c *tlsconn.Config) { c.AllowedCNs = []string{"alice"} },
		"behind-nat":      func(c *tlsconn.Config) { c.Peers = true },
	} {
		config, ca := keyed(t, key, false), key.Clients
		if change(&config); config.Peers {
			ca = key.Peers
		}
		_, l := serveEcho(t, config, false)
		for name, cert := range certs {
			for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
				client := showing(cert, ca)
				client.MaxVersion = version
				if err := echo(dialTLS(t, l, client)); (err == nil) != slices.Contains(strings.Fields(admitted), name) {
					t.Errorf("the port for %q, TLS %x: %s gets %v", admitted, version, name, err)
				}
			}
		}
	}
}

func TestClusterKeyBetweenMembers(t *testing.T) {
	first, rotating, second := generations(t)
	keys := []*clusterkey.Key{first, rotating, second}
	for i, serving := range keys {
		for _, peerPort := range []bool{true, false} {
			_, l := serveEcho(t, keyed(t, serving, peerPort), false)
			for j, dialing := range keys {
				member, err := tlsconn.Load(keyed(t, dialing, true))
				check(t, err)
				conn, err := member.Client(t.Context(), dial(t, l), "nat.example")
				if peerPort && max(i-j, j-i) < 2 {
					check(t, err)
					check(t, echo(conn))
				} else if err == nil || !strings.Contains(err.Error(), "another cluster key") {
					t.Errorf("step %d to step %d, peer port %v: %v", j, i, peerPort, err)
				}
			}
		}
	}
}

func TestFinishedRotationEndsThePreviousKey(t *testing.T) {
	first, rotating, second := generations(t)
	for peers, side := range map[bool]func(*clusterkey.Key) *clusterkey.CA{
		true:  func(k *clusterkey.Key) *clusterkey.CA { return k.Peers },
		false: func(k *clusterkey.Key) *clusterkey.CA { return k.Clients },
	} {
		config := keyed(t, first, peers)
		port, l := serveEcho(t, config, false)
		install := func(key *clusterkey.Key) {
			saveKey(t, config.ClusterKey, key)
			port.Reload(time.Now(), true)
		}
		old := showing(issue(t, side(first), clusterkey.User("a")), side(rotating))
		early := dialTLS(t, l, showing(issue(t, side(rotating), clusterkey.User("a")), side(rotating)))
		_, removed := serveEcho(t, keyed(t, first, peers), false)
		ended := []net.Conn{dialTLS(t, l, old)}
		if peers {
			outgoing, err := port.Client(t.Context(), dial(t, removed), "127.0.0.1")
			check(t, err)
			ended = append(ended, outgoing)
		}
		check(t, echo(early))
		if install(second); !port.Refused() {
			t.Error("a key that skips a step is taken")
		}
		install(rotating)
		for _, conn := range ended {
			check(t, echo(conn))
		}
		install(second)
		check(t, echo(early))
		for i, conn := range append(ended, dialTLS(t, l, old)) { // the last tries to resume a session
			if echo(conn) == nil {
				t.Errorf("peers %v: connection %d of the previous key works", peers, i)
			}
		}
	}
}

func TestClusterKeyFollowsTheClock(t *testing.T) {
	key, _, _ := generations(t)
	config := keyed(t, key, false)
	port, l := serveEcho(t, config, false)
	check(t, os.WriteFile(config.ClusterKey, []byte("damaged"), 0o600))
	for _, days := range []int{0, 3, 50 * 365, -365} {
		now := time.Now().AddDate(0, 0, days)
		port.Reload(now, false)
		for skew, valid := range map[int]bool{-32: false, -28: true, 28: true, 32: false} {
			client := showing(new(tls.Certificate), key.Clients)
			client.Time = func() time.Time { return now.AddDate(0, 0, skew) }
			if err := echo(dialTLS(t, l, client)); (err == nil) != valid {
				t.Errorf("on day %d, a clock that differs by %d days: %v", days, skew, err)
			}
		}
		for _, e := range port.Expiries() {
			if e.Soon.Before(now.AddDate(0, 0, 2)) {
				t.Errorf("on day %d, a warning comes before the renewal: %+v", days, e)
			}
		}
	}
}
