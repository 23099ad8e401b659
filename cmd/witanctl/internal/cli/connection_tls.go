package cli

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/http"

	"github.com/witan-kv/witan/internal/pemfile"
	"github.com/witan-kv/witan/internal/tlserror"
	"github.com/witan-kv/witan/internal/unixsocket"
)

// loadTLS returns nil if no flag asks for TLS.
func (c Connection) loadTLS(app *App) (*tls.Config, error) {
	if c.CAFile+c.CertFile+c.KeyFile+c.ClusterKey+c.DiscoverySRV == "" && !c.RequireTLS && !c.InsecureSkipVerify {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: c.InsecureSkipVerify} //nolint:gosec // the user asks for it by name
	if !c.InsecureDiscovery {
		// DNS is not authenticated, so the certificate must be for the domain that the user named.
		config.ServerName = c.DiscoverySRV
	}
	if c.CAFile != "" {
		cas, skipped, err := pemfile.Authorities(c.CAFile)
		if _, unread := errors.AsType[*fs.PathError](err); unread {
			return nil, err // it names the file, in etcdctl's words
		} else if err != nil {
			return nil, fmt.Errorf("--ca-file: %s has no certificate: %w", c.CAFile, err)
		}
		for _, err := range skipped {
			app.Warnf("Warning: an entry of %s is skipped: %v", c.CAFile, err)
		}
		config.RootCAs = pemfile.Pool(cas)
	}
	if c.ClusterKey != "" {
		if err := c.useClusterKey(config); err != nil {
			return nil, err
		}
	}
	if (c.CertFile == "") != (c.KeyFile == "") {
		return nil, errors.New("--cert-file and --key-file are needed together")
	}
	if c.CertFile != "" {
		// Read for each connection: a long watch outlives a short-lived certificate.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := pemfile.KeyPair(c.CertFile, c.KeyFile)
			if err != nil {
				return nil, fmt.Errorf("%s, %s: %w", c.CertFile, c.KeyFile, err)
			}
			return pair, nil
		}
		if _, err := config.GetClientCertificate(nil); err != nil {
			return nil, err
		}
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
	var own *x509.Certificate
	if t.config != nil && t.config.GetClientCertificate != nil {
		if pair, err := t.config.GetClientCertificate(nil); err == nil {
			own = pair.Leaf
		}
	}
	err = tlserror.AtClient(err, own)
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
