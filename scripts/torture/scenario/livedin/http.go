package livedin

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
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
	return send(ctx, c, http.MethodGet, url, "", into)
}

// send fails unless the status is 2xx. It decodes the response, unless into is nil.
func send(ctx context.Context, c *http.Client, method, url, body string, into any) error {
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	if strings.HasPrefix(body, "{") {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := c.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s: %.300s", method, req.URL.Redacted(), resp.Status, strings.TrimSpace(string(text)))
	}
	if err != nil || into == nil {
		return err
	}
	return json.Unmarshal(text, into)
}
