package livedin

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/witan-kv/witan/internal/testutil/agedtest"
)

// requestTimeout exceeds the server's own, so that a member without a quorum gets to count its failure.
const requestTimeout = 15 * time.Second

// client returns a new client. Each connection trusts what ca.crt then holds, which a rotation of the key changes.
func (s *site) client() *http.Client {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		text, err := os.ReadFile(s.file("ca.crt"))
		if err != nil {
			return nil, err
		}
		dialer := tls.Dialer{Config: &tls.Config{RootCAs: x509.NewCertPool()}}
		dialer.Config.RootCAs.AppendCertsFromPEM(text)
		return dialer.DialContext(ctx, network, address)
	}
	return &http.Client{Timeout: requestTimeout, Transport: &http.Transport{DialTLSContext: dial, MaxIdleConnsPerHost: 8}}
}

// get asks on a connection of its own, without a user.
func (s *site) get(ctx context.Context, url string, into any) error {
	c := s.client()
	defer c.CloseIdleConnections()
	return agedtest.Send(ctx, c, http.MethodGet, url, "", into)
}
