package tlsconn

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/util/pemfile"
)

// trustsClusterKey reports whether the CAs of a cluster key verify the other side.
func (c *Config) trustsClusterKey() bool { return c.ClusterKey != "" && c.CAFile == "" }

// readClusterKey takes from the key what no other file provides: the own certificate and the CAs.
func (c *Config) readClusterKey(current *material, now time.Time) (change, error) {
	key, err := clusterkey.Read(c.ClusterKey)
	if err != nil {
		return nil, err
	}
	ca := key.Clients
	if c.Peers {
		ca = key.Peers
	}
	if current.issuer == nil && c.Peers { // both sides read the same file
		c.warnIfPublic(c.ClusterKey)
	}
	if current.issuer != nil && !current.issuer.WorksWith(ca) {
		return nil, errors.New("the key is from another cluster, or a step of its rotation was skipped; a restart uses it all the same")
	}
	own, err := c.issue(ca, now)
	if err != nil {
		return nil, err
	}
	return func(m *material) {
		if m.issuer = ca; c.CertFile == "" {
			m.server = own
		}
		if c.trustsClusterKey() {
			m.authorities, m.pool = ca.Trusted(), pemfile.Pool(ca.Trusted())
		}
	}, nil
}

// issue signs an own certificate, which is valid for clusterkey.Skew before and after now.
func (c *Config) issue(ca *clusterkey.CA, now time.Time) (*keyPair, error) {
	subject := clusterkey.Server(c.AutoHosts)
	if c.Peers {
		subject = clusterkey.Peer(c.AutoHosts)
	}
	cert, err := ca.Issue(subject, now, clusterkey.Skew)
	if err != nil {
		return nil, err
	}
	return newKeyPair(cert), nil
}

// renewIssued signs a new certificate when the clock has moved by a day, in either direction. It uses
// the key in memory, so a damaged key file cannot let the certificate expire.
func (c *Credentials) renewIssued(now time.Time) {
	next := c.with()
	if next.issuer == nil || c.config.CertFile != "" || now.Sub(next.server.Leaf.NotBefore.Add(clusterkey.Skew)).Abs() < day {
		return
	}
	// An error is tried again at the next Reload, and warnOfExpiry reports one that lasts.
	if own, err := c.config.issue(next.issuer, now); err == nil {
		next.server = own
		c.use(next)
	}
}

// checkIssued verifies that the cluster key has signed a chain. It checks no host: a member could sign
// a certificate for any host, and NAT or a load balancer may give it addresses that it does not know.
func (m *material) checkIssued(chain []*x509.Certificate, at time.Time) error {
	_, err := chain[0].Verify(x509.VerifyOptions{
		Roots: m.pool, Intermediates: pemfile.Pool(chain[1:]), CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}

// verifyMember verifies the peer port that an outgoing connection has reached.
func (m *material) verifyMember(state tls.ConnectionState) error {
	err := m.checkIssued(state.PeerCertificates, time.Now())
	if err == nil {
		return nil
	}
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		err = fmt.Errorf("%w: the other side has another cluster key, or this is not its peer port; the key here has %q", err, m.issuer.Certificate().Subject)
	}
	return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
}
