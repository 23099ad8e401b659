package cli

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"

	"github.com/witan-kv/witan/internal/clienttls"
	"github.com/witan-kv/witan/internal/util/tlserror"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// loadTLS returns nil if no flag asks for TLS.
func (c Connection) loadTLS(app *App) (*tls.Config, error) {
	if c.CAFile+c.CertFile+c.KeyFile+c.ClusterKey+c.DiscoverySRV == "" && !c.RequireTLS && !c.InsecureSkipVerify {
		return nil, nil
	}
	config, err := clienttls.Config(clienttls.Options{
		CAFile: c.CAFile, CertFile: c.CertFile, KeyFile: c.KeyFile, ClusterKey: c.ClusterKey, KeyUser: "root",
		Skipped: func(err error) { app.Warnf("Warning: an entry of %s is skipped: %v", c.CAFile, err) },
	})
	if err != nil {
		return nil, err
	}
	config.InsecureSkipVerify = c.InsecureSkipVerify //nolint:gosec // only at the user's request
	if !c.InsecureDiscovery {
		// DNS is not authenticated, so the certificate must be for the domain that the user named.
		config.ServerName = c.DiscoverySRV
	}
	return config, nil
}

// explainingTransport says in its errors which certificate was rejected.
type explainingTransport struct {
	*unixsocket.Transport
	config *tls.Config
}

func (t explainingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.Transport.RoundTrip(req)
	if err == nil || !unixsocket.Secure(req.URL) {
		return resp, err
	}
	err = tlserror.AtClient(err, clienttls.Own(t.config))
	needsDomain := t.config != nil && t.config.ServerName != ""
	if _, wrongName := errors.AsType[x509.HostnameError](err); wrongName && needsDomain {
		err = fmt.Errorf("%w; add the domain of --discovery-srv to the certificate, or trust DNS with --insecure-discovery", err)
	}
	return nil, err
}

// AsGuest returns a Cluster whose probes have no user, even with a client certificate.
func (c *Cluster) AsGuest() *Cluster {
	guest := *c
	guest.config.Transport = guestTransport{c.config.Transport}
	return &guest
}

// guestTransport marks requests as forwarded, for which members take no user from the certificate.
type guestTransport struct{ next http.RoundTripper }

func (t guestTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.Header.Set("Via", "1.1 witanctl")
	return t.next.RoundTrip(req)
}
