package gateway

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlsserver"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// dialLoopback is a Config.Dial for which every host is 127.0.0.1.
func dialLoopback(ctx context.Context, address string) (net.Conn, error) {
	_, port, _ := net.SplitHostPort(address)
	return new(net.Dialer).DialContext(ctx, "tcp", "127.0.0.1:"+port)
}

// The gateway starts at given.test, whose member list names listed.test. There it must require a certificate
// for listed.test, whatever it connects for.
func TestCertificateNameOfListedMember(t *testing.T) {
	ca := tlstest.NewCA(t)
	own := ca.Issue("gateway")
	credentials, err := tlsconn.Load(tlsconn.Config{CertFile: own.File, KeyFile: own.KeyFile, CAFile: ca.File, HandshakeTimeout: testTimeout})
	if err != nil {
		t.Fatal(err)
	}
	// Each function connects to listed.test, and reports whether that has worked.
	for use, works := range map[string]func(t *testing.T, g *Gateway, gatewayURL, listedURL string) bool{
		"HTTP": func(t *testing.T, _ *Gateway, gatewayURL, _ string) bool {
			req := newRequest(t, http.MethodPut, gatewayURL+"/v2/keys/k", "value=v")
			req.SetBasicAuth("root", "secret")
			status, _ := send(t, req)
			return status == http.StatusOK
		},
		"gRPC": func(t *testing.T, g *Gateway, _, listedURL string) bool {
			conn, err := g.channels.reserve(t.Context(), parse(listedURL))
			if err == nil {
				_, err = conn.RoundTrip(newRequest(t, http.MethodGet, strings.Replace(listedURL, "https", "http", 1), ""))
			}
			return err == nil
		},
		"member list": func(t *testing.T, g *Gateway, _, listedURL string) bool {
			_, err := g.members.fetch(t.Context(), listedURL)
			return err == nil
		},
	} {
		for name, accepted := range map[string]bool{"listed.test": true, "given.test": false} {
			t.Run(use+" with "+name, func(t *testing.T) {
				listed := tlsserver.Start(t, ca.Issue("member", tlsserver.For(name)).Certificate, func(w http.ResponseWriter, r *http.Request) {
					fmt.Fprintf(w, "[%s]", memberJSON("https://"+r.Host, "https://"+r.Host))
				})
				listedURL := listed.URL("listed.test")
				given := tlsserver.Start(t, ca.Issue("member", tlsserver.For("given.test")).Certificate, func(w http.ResponseWriter, _ *http.Request) {
					fmt.Fprintf(w, "[%s]", memberJSON(listedURL, listedURL))
				})
				g, gatewayURL := startGateway(t, Config{Dial: dialLoopback, PeerTLS: credentials, ClientTLS: credentials})
				g.Follow([]string{given.URL("given.test")})
				poll.Until(t, "the gateway has the member list", g.has(listedURL))
				if got := works(t, g, gatewayURL, listedURL); got != accepted {
					t.Errorf("the member was reached: %v, want %v", got, accepted)
				}
				listed.Expect(t, accepted)
			})
		}
	}
}

// Without ClientTLS, the gateway trusts the system's CAs, for which a test cannot issue a certificate. But Go
// checks the name before the chain, so the error shows whether the name has passed.
func TestCertificateNameWithoutCredentials(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the system verifies certificates in its own order")
	}
	ca := tlstest.NewCA(t)
	g, _ := startGateway(t, Config{Dial: dialLoopback})
	for name, want := range map[string]any{"listed.test": new(x509.UnknownAuthorityError), "given.test": new(x509.HostnameError)} {
		server := tlsserver.Start(t, ca.Issue("member", tlsserver.For(name)).Certificate, echo)
		_, overHTTP := g.client.Do(newRequest(t, http.MethodGet, server.URL("listed.test"), ""))
		_, overGRPC := g.channels.reserve(t.Context(), parse(server.URL("listed.test")))
		if !errors.As(overHTTP, want) || !errors.As(overGRPC, want) {
			t.Errorf("with a certificate for %s: HTTP: %v; gRPC: %v; want %T", name, overHTTP, overGRPC, want)
		}
	}
}
