package tlsconn

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/util/pemfile"
)

// revocations is the set of revoked certificates.
type revocations map[serial]bool

// serial identifies a certificate: numbers are unique for one issuer only.
type serial struct{ issuer, number string }

func serialOf(cert *x509.Certificate) serial {
	return serial{cert.Issuer.String(), cert.SerialNumber.String()}
}

// readRevocations reads one list in DER, or any number in PEM. The file is
// trusted like the CA file: its signature is not checked, and an overdue list still counts.
func (c *Config) readRevocations(*material, time.Time) (change, error) {
	blocks, err := pemfile.Read(c.CRLFile, "X509 CRL")
	if err != nil {
		return nil, err
	}
	revoked := revocations{}
	var lists []Expiry // the latest of each issuer
	for _, der := range blocks {
		list, err := parseList(der)
		if err != nil {
			return nil, fmt.Errorf("not a revocation list: %w", err)
		}
		issuer := list.Issuer.String()
		for _, entry := range list.RevokedCertificateEntries {
			revoked[serial{issuer, entry.SerialNumber.String()}] = true
		}
		next := newExpiry(KindCRL, issuer, list.ThisUpdate, list.NextUpdate)
		switch i := slices.IndexFunc(lists, func(e Expiry) bool { return e.Subject == issuer }); {
		case list.NextUpdate.IsZero():
		case i < 0:
			lists = append(lists, next)
		case next.At.After(lists[i].At):
			lists[i] = next
		}
	}
	return func(m *material) { m.revoked, m.lists = revoked, lists }, nil
}

// parseList also reads version 1, which openssl ca writes unless it is given a CRL number.
func parseList(der []byte) (*x509.RevocationList, error) {
	list, err := x509.ParseRevocationList(der)
	if err == nil {
		return list, nil
	}
	old, oldErr := x509.ParseDERCRL(der) //nolint:staticcheck // its successor rejects version 1
	if oldErr != nil {
		return nil, err
	}
	content := &old.TBSCertList
	list = &x509.RevocationList{ThisUpdate: content.ThisUpdate, NextUpdate: content.NextUpdate}
	list.Issuer.FillFromRDNSequence(&content.Issuer)
	for _, entry := range content.RevokedCertificates {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: entry.SerialNumber})
	}
	return list, nil
}

// check rejects a connection with a revoked certificate anywhere in its chains.
func (r revocations) check(state tls.ConnectionState) error {
	for _, chain := range state.VerifiedChains {
		if err := r.checkChain(chain); err != nil {
			return err
		}
	}
	return nil
}

func (r revocations) checkChain(chain []*x509.Certificate) error {
	if len(r) == 0 {
		return nil
	}
	for _, cert := range chain {
		if r[serialOf(cert)] {
			return fmt.Errorf("a certificate is revoked: %q, serial %X", cert.Subject.CommonName, cert.SerialNumber)
		}
	}
	return nil
}

// revokeOthers takes from rejected files the revocations that do not concern this process. A stolen
// key must not stay valid because the same list has an entry too many.
func (c *Credentials) revokeOthers(rejected *material) {
	current := c.current.Load()
	next := *current
	next.revoked = maps.Clone(rejected.revoked)
	for _, pair := range current.pairs() {
		for _, cert := range current.path(pair) {
			delete(next.revoked, serialOf(cert))
		}
	}
	if maps.Copy(next.revoked, current.revoked); len(next.revoked) > len(current.revoked) {
		c.use(&next)
	}
}

// track remembers a connection for closeRevoked. It checks once more, because
// the files may have changed since the handshake began with used.
func (c *Credentials) track(conn *Conn, used *material) error {
	if c.config.CRLFile == "" && !c.config.trustsClusterKey() || len(conn.ConnectionState().PeerCertificates) == 0 {
		return nil
	}
	c.open.Store(conn, nil)
	err := c.recheck(conn, used, c.current.Load())
	if err != nil {
		c.untrack(conn)
	}
	return err
}

func (c *Credentials) untrack(conn *Conn) { c.open.Delete(conn) }

// recheck returns why m revokes a connection that old has accepted: by a list, or by the end of a
// rotation of the cluster key. An expiry ends no connection.
func (c *Credentials) recheck(conn *Conn, old, m *material) error {
	state := conn.ConnectionState()
	if chain := state.PeerCertificates; c.config.trustsClusterKey() && old.issuer != m.issuer && m.checkIssued(chain, chain[0].NotAfter) != nil {
		return fmt.Errorf("the cluster key no longer trusts %q", chain[0].Issuer)
	}
	return m.revoked.check(state)
}

// closeRevoked ends the connections whose certificates are revoked now. Those of
// watches and of raft would otherwise stay forever.
func (c *Credentials) closeRevoked(old, m *material) {
	for key := range c.open.Range {
		conn := key.(*Conn)
		if err := c.recheck(conn, old, m); err != nil {
			c.closings.Info().Err(err).Stringer("remote", conn.RemoteAddr()).Msg("a connection is closed")
			_ = conn.Close()
		}
	}
}
