package tlsconn_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// listen serves the side. Its log is complete when the listener is closed.
func (s *side) listen() net.Listener {
	s.config.HandshakeTimeout = patience
	s.load()
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	check(s.t, err)
	l := s.Listen(inner, false)
	s.t.Cleanup(func() { _ = l.Close() })
	return l
}

func TestProbesHideNoRejection(t *testing.T) {
	ca, other := tlstest.NewCA(t), tlstest.NewCA(t)
	s := newSide(t, ca)
	l := s.listen()
	rejected := func(cert tlstest.Cert) {
		conn := dialTLS(t, l, ca.ClientConfig(cert))
		_ = echo(conn)
		wantClosed(t, conn.NetConn())
	}
	for i := range 12 {
		conn := dial(t, l)
		_, _ = io.WriteString(conn, "GET /health HTTP/1.1\r\n\r\n")
		wantClosed(t, conn)
		rejected(tlstest.Cert{})
		rejected(other.Issue(fmt.Sprint("stranger", i)))
	}
	rejected(ca.Issue("late", tlstest.Expired))
	rejected(ca.Issue("elsewhere", tlstest.WrongHost))
	check(t, l.Close())
	for text, want := range map[string]int{
		"does not look like a TLS handshake": 1, "didn't provide a certificate": 1, "CN=stranger": 10,
		`subject \"CN=late\", issuer \"CN=CA `: 1, "CN=elsewhere": 1,
	} {
		if got := strings.Count(s.log.String(), text); got != want {
			t.Errorf("%q is logged %d times, want %d:\n%s", text, got, want, &s.log)
		}
	}
}

// OpenSSL sends its alert unencrypted if it rejects a server of TLS 1.3.
func TestBadRecordMACIsExplained(t *testing.T) {
	ca := tlstest.NewCA(t)
	s := newSide(t, ca)
	l := s.listen()
	raw, config := dial(t, l), ca.ClientConfig(tlstest.Cert{})
	config.ServerName = "127.0.0.1"
	config.VerifyConnection = func(tls.ConnectionState) error {
		const alert, fatal, unknownCA = 21, 2, 48
		_, _ = raw.Write([]byte{alert, 3, 3, 0, 2, fatal, unknownCA})
		return io.EOF
	}
	_ = tls.Client(raw, config).Handshake()
	wantClosed(t, raw)
	check(t, l.Close())
	if got := s.log.String(); !strings.Contains(got, `bad record MAC: this is how curl and other OpenSSL clients usually refuse our certificate (subject \"CN=old\"`) {
		t.Errorf("the log is:\n%s", got)
	}
}

func TestClientLearnsThatItIsRejected(t *testing.T) {
	ca := tlstest.NewCA(t)
	_, l := serveEcho(t, mutual(ca, ca.Issue("server")), false)
	for want, cert := range map[string]tlstest.Cert{
		`refuses our certificate (subject "CN=web", issuer "CN=CA `: ca.Issue("web", serverOnly),
		"requires a certificate, and none is configured":            {},
	} {
		client, err := tlsconn.Load(mutual(ca, cert))
		check(t, err)
		conn, err := client.Client(t.Context(), dial(t, l), "127.0.0.1")
		check(t, err)
		if _, err := conn.Read(make([]byte, 1)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
