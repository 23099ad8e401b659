package peer

import (
	"context"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/tlsserver"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// loopback is a Network on which every host is 127.0.0.1. It cannot listen.
type loopback struct{ Network }

func (loopback) Dial(ctx context.Context, address string) (net.Conn, error) {
	_, port, _ := net.SplitHostPort(address)
	return new(net.Dialer).DialContext(ctx, "tcp", "127.0.0.1:"+port)
}

// With a CA file, a peer needs a certificate for the host in its peer URL. The default certificate of
// tlstest is for the address behind that host, which is not enough.
func TestCertificateNameOfPeer(t *testing.T) {
	ca := tlstest.NewCA(t)
	own := ca.Issue("member")
	credentials, err := tlsconn.Load(tlsconn.Config{Peers: true, CertFile: own.File, KeyFile: own.KeyFile, CAFile: ca.File, HandshakeTimeout: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	dialer := Dialer{TLS: credentials, Network: loopback{}}
	// The requests fail either way, because the server is no member.
	for name, request := range map[string]func(ctx context.Context, peerURL string){
		"describe": func(ctx context.Context, peerURL string) { _, _ = dialer.Describe(ctx, peerURL) },
		"join":     func(ctx context.Context, peerURL string) { _, _ = dialer.Join(ctx, peerURL, JoinRequest{}) },
		"call": func(ctx context.Context, peerURL string) { // Raft's connections, and all requests between members
			transport := New(Config{Cluster: testCluster, Self: alice, Dialer: dialer, Logger: zerolog.Nop()})
			defer transport.Close()
			if c, err := transport.call(ctx, peerURL, bob, http.MethodGet, "/", http.Header{}); err == nil {
				c.conn.Close()
			}
		},
	} {
		for accepted, cert := range map[bool]tlstest.Cert{true: ca.Issue("member", tlsserver.For("bob.test")), false: own} {
			t.Run(name+" with "+cert.Leaf.DNSNames[0], func(t *testing.T) {
				server := tlsserver.Start(t, cert.Certificate, http.NotFound)
				request(t.Context(), server.URL("bob.test"))
				server.Expect(t, accepted)
			})
		}
	}
}
