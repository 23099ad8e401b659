package tlsconn_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

const patience = time.Minute

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// mutual returns the settings of a side that shows cert and trusts ca.
func mutual(ca *tlstest.CA, cert tlstest.Cert) tlsconn.Config {
	return tlsconn.Config{CertFile: cert.File, KeyFile: cert.KeyFile, CAFile: ca.File, HandshakeTimeout: time.Hour}
}

func listen(t *testing.T, config tlsconn.Config, plain bool) (*tlsconn.Credentials, net.Listener) {
	t.Helper()
	credentials, err := tlsconn.Load(config)
	check(t, err)
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	l := credentials.Listen(inner, plain)
	t.Cleanup(func() { _ = l.Close() })
	return credentials, l
}

// serveEcho starts a server that sends back what it gets.
func serveEcho(t *testing.T, config tlsconn.Config, plain bool) (*tlsconn.Credentials, net.Listener) {
	t.Helper()
	credentials, l := listen(t, config, plain)
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				_, _ = io.Copy(conn, conn)
				_ = conn.Close()
			}()
		}
	}()
	return credentials, l
}

func dial(t *testing.T, l net.Listener) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", l.Addr().String())
	check(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	check(t, conn.SetDeadline(time.Now().Add(patience)))
	return conn
}

func dialTLS(t *testing.T, l net.Listener, config *tls.Config) *tls.Conn {
	t.Helper()
	config.ServerName = "127.0.0.1"
	return tls.Client(dial(t, l), config)
}

// echo is needed to see a rejection: in TLS 1.3 it comes after the client's handshake.
func echo(conn net.Conn) error {
	if _, err := io.WriteString(conn, "x"); err != nil {
		return err
	}
	_, err := io.ReadFull(conn, make([]byte, 1))
	return err
}

func wantClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	if _, err := io.ReadAll(conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the connection is still open")
	}
}

func TestIncomingCertificates(t *testing.T) {
	ca := tlstest.NewCA(t)
	certs := map[string]tlstest.Cert{
		"good":        ca.Issue("member"),
		"by-dns":      ca.Issue("other", func(c *x509.Certificate) { c.IPAddresses = nil }),
		"no-host":     ca.Issue("other", func(c *x509.Certificate) { c.IPAddresses, c.DNSNames = nil, nil }),
		"wrong-host":  ca.Issue("member", tlstest.WrongHost),
		"client-only": ca.Issue("other", tlstest.ClientOnly),
		"server-only": ca.Issue("member", func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }),
		"expired":     ca.Issue("member", tlstest.Expired),
		"revoked":     ca.Issue("member"),
		"wrong-ca":    tlstest.NewCA(t).Issue("member"),
		"none":        {},
	}
	for _, tt := range []struct {
		port, admitted string
		change         func(*tlsconn.Config)
	}{
		{"clients", "good by-dns no-host wrong-host client-only", func(*tlsconn.Config) {}},
		{"clients of a host", "wrong-host", func(c *tlsconn.Config) { c.AllowedHosts = []string{"192.0.2.1"} }},
		{"peers", "good by-dns", func(c *tlsconn.Config) { c.Peers = true }},
		{"peers anywhere", "good by-dns wrong-host", func(c *tlsconn.Config) { c.Peers, c.SkipAddressCheck = true, true }},
		{"peers of a name", "good wrong-host", func(c *tlsconn.Config) { c.Peers, c.AllowedCNs = true, []string{"member"} }},
	} {
		config := mutual(ca, certs["good"])
		config.CRLFile = ca.Revoke(certs["revoked"])
		tt.change(&config)
		_, l := serveEcho(t, config, false)
		for name, cert := range certs {
			for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
				client := ca.ClientConfig(cert)
				client.MaxVersion = version
				if err := echo(dialTLS(t, l, client)); (err == nil) != strings.Contains(tt.admitted, name) {
					t.Errorf("port for %s, certificate %s, %s: %v", tt.port, name, tls.VersionName(version), err)
				}
			}
		}
	}
}

func TestServerCertificates(t *testing.T) {
	ca := tlstest.NewCA(t)
	revoked := ca.Issue("s")
	config := mutual(ca, ca.Issue("c"))
	config.CRLFile = ca.Revoke(revoked)
	client, err := tlsconn.Load(config)
	check(t, err)
	for want, cert := range map[string]tlstest.Cert{
		"has expired":            ca.Issue("s", tlstest.Expired),
		"not 127.0.0.1":          ca.Issue("s", tlstest.WrongHost),
		"incompatible key usage": ca.Issue("s", tlstest.ClientOnly),
		"unknown authority":      tlstest.NewCA(t).Issue("s"),
		"is revoked":             revoked,
	} {
		_, l := serveEcho(t, mutual(ca, cert), false)
		if _, err := client.Client(t.Context(), dial(t, l), "127.0.0.1"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestNegotiation(t *testing.T) {
	const chosen, other = tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	for name, tt := range map[string]struct {
		change func(*tlsconn.Config, *tls.Config)
		want   string // the protocol, or "refused"
	}{
		"browser": {func(_ *tlsconn.Config, c *tls.Config) { c.NextProtos = []string{"h2", "http/1.1"} }, "http/1.1"},
		"gRPC":    {func(_ *tlsconn.Config, c *tls.Config) { c.NextProtos = []string{"h2"} }, "h2"},
		"TLS 1.1": {func(_ *tlsconn.Config, c *tls.Config) {
			c.MinVersion, c.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
		}, "refused"},
		"minimum": {func(s *tlsconn.Config, c *tls.Config) {
			s.MinVersion, c.MaxVersion = tls.VersionTLS13, tls.VersionTLS12
		}, "refused"},
		"suites": {func(s *tlsconn.Config, c *tls.Config) {
			s.MaxVersion, s.CipherSuites, c.CipherSuites = tls.VersionTLS12, []uint16{chosen}, []uint16{other}
		}, "refused"},
	} {
		server, client := mutual(ca, cert), ca.ClientConfig(cert)
		tt.change(&server, client)
		_, l := serveEcho(t, server, false)
		got := "refused"
		if conn := dialTLS(t, l, client); echo(conn) == nil {
			got = conn.ConnectionState().NegotiatedProtocol
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestPlainHTTP(t *testing.T) {
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	_, both := serveEcho(t, mutual(ca, cert), true)
	check(t, echo(dial(t, both)))
	check(t, echo(dialTLS(t, both, ca.ClientConfig(cert))))

	_, secure := serveEcho(t, mutual(ca, cert), false)
	conn := dial(t, secure)
	_, _ = io.WriteString(conn, "GET / HTTP/1.1\r\n\r\n")
	if got, err := io.ReadAll(conn); !strings.HasSuffix(string(got), "use https://\n") {
		t.Errorf("got %q, %v", got, err)
	}
}

// The stalled handshakes have an hour, so the other one cannot have waited for them.
func TestStalledHandshakesBlockNobody(t *testing.T) {
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	config := mutual(ca, cert)
	config.Peers = true
	_, l := serveEcho(t, config, false)
	oldest := dial(t, l)
	for range 200 {
		_, _ = dial(t, l).Write([]byte{0x16, 3, 1})
	}
	check(t, echo(dialTLS(t, l, ca.ClientConfig(cert))))
	wantClosed(t, oldest)

	config.HandshakeTimeout = time.Millisecond
	_, l = serveEcho(t, config, false)
	wantClosed(t, dial(t, l))
}

func TestClientsWaitWhileThereAreTooManyHandshakes(t *testing.T) {
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	config := mutual(ca, cert)
	config.MaxHandshakes = 1
	_, l := serveEcho(t, config, false)

	// All connect before the first begins its handshake.
	var fleet []*tls.Conn
	client := ca.ClientConfig(cert)
	client.ServerName = "localhost"
	for range 20 {
		fleet = append(fleet, tls.Client(dial(t, l), client))
	}
	for _, c := range fleet {
		check(t, echo(c))
	}

	stalled := dial(t, l)
	check(t, echo(dialTLS(t, l, client)))
	wantClosed(t, stalled)
}
