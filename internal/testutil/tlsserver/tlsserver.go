// Package tlsserver starts HTTPS servers that record whether a client has accepted their certificate.
package tlsserver

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// For is an option of tlstest's Issue: the certificate is valid only for these host names.
func For(hosts ...string) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.DNSNames, c.IPAddresses = hosts, nil }
}

// Server serves HTTP/1.1 and HTTP/2 on 127.0.0.1.
type Server struct {
	Port int

	trusted  atomic.Bool // a client has gone on with the handshake, and has sent its certificate if it has one
	asked    atomic.Bool // a request has arrived
	rejected atomic.Bool // a client has ended the handshake because of the server's certificate
}

// Start returns a server that presents cert until the test ends.
func Start(tb testing.TB, cert tls.Certificate, handler http.HandlerFunc) *Server {
	s := new(Server)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.asked.Store(true)
		handler(w, r)
	}))
	server.Config.ErrorLog = log.New(alertLog{s}, "", 0)
	server.TLS = &tls.Config{
		Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"},
		// With this, VerifyConnection runs only after the client has verified the server.
		ClientAuth: tls.RequestClientCert,
		VerifyConnection: func(tls.ConnectionState) error {
			s.trusted.Store(true)
			return nil
		},
	}
	server.StartTLS()
	tb.Cleanup(server.Close)
	s.Port = server.Listener.Addr().(*net.TCPAddr).Port
	return s
}

// URL returns the server's URL under a name that resolves to 127.0.0.1.
func (s *Server) URL(host string) string {
	return "https://" + net.JoinHostPort(host, strconv.Itoa(s.Port))
}

// Expect waits for a request or a rejection. If accepted is false, it fails the test if any client has
// trusted the server. Otherwise it fails the test if any client has rejected it.
func (s *Server) Expect(tb testing.TB, accepted bool) {
	tb.Helper()
	poll.Until(tb, "a client sends a request or rejects the certificate", func() bool { return s.asked.Load() || s.rejected.Load() })
	if accepted && s.rejected.Load() {
		tb.Fatal("a certificate for the right name was rejected")
	}
	if !accepted && s.trusted.Load() {
		tb.Fatal("a certificate for the wrong name was accepted")
	}
}

// alertLog finds rejections in the error log, which is the only place where net/http reports a failed handshake.
type alertLog struct{ server *Server }

func (l alertLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("remote error: tls: bad certificate")) {
		l.server.rejected.Store(true)
	}
	return len(line), nil
}
