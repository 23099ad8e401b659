package tlsconn

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
)

// revocations is the set of revoked certificates.
type revocations map[serial]bool

// serial identifies a certificate: numbers are unique for one issuer only.
type serial struct{ issuer, number string }

// readRevocations reads one list in DER, or any number in PEM. The file is
// trusted like the CA file: its signature and its dates are not checked.
func readRevocations(path string) (revocations, error) {
	blocks, err := readBlocks(path, "X509 CRL")
	if err != nil {
		return nil, err
	}
	revoked := revocations{}
	for _, der := range blocks {
		list, err := x509.ParseRevocationList(der)
		if err != nil {
			return nil, fmt.Errorf("not a revocation list of version 2: %w", err)
		}
		issuer := list.Issuer.String()
		for _, entry := range list.RevokedCertificateEntries {
			revoked[serial{issuer, entry.SerialNumber.String()}] = true
		}
	}
	return revoked, nil
}

// check refuses a connection with a revoked certificate anywhere in its chains.
func (r revocations) check(state tls.ConnectionState) error {
	if len(r) == 0 {
		return nil
	}
	for _, chain := range state.VerifiedChains {
		for _, cert := range chain {
			if r[serial{cert.Issuer.String(), cert.SerialNumber.String()}] {
				return fmt.Errorf("the certificate of %q (serial %X) is revoked", cert.Subject.CommonName, cert.SerialNumber)
			}
		}
	}
	return nil
}

// track remembers a connection for closeRevoked. It checks once more, because
// the list may have changed during the handshake.
func (c *Credentials) track(conn *Conn) error {
	if c.config.CRLFile == "" {
		return nil
	}
	c.open.Store(conn, nil)
	err := c.current.Load().revoked.check(conn.ConnectionState())
	if err != nil {
		c.untrack(conn)
	}
	return err
}

func (c *Credentials) untrack(conn *Conn) { c.open.Delete(conn) }

// closeRevoked ends the connections whose certificates are revoked now. Those of
// watches and of raft would otherwise stay forever.
func (c *Credentials) closeRevoked(revoked revocations) {
	for key := range c.open.Range {
		conn := key.(*Conn)
		if err := revoked.check(conn.ConnectionState()); err != nil {
			c.failures.Info().Err(err).Stringer("remote", conn.RemoteAddr()).Msg("a connection is closed")
			_ = conn.Close()
		}
	}
}
