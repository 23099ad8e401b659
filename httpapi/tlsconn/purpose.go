package tlsconn

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/util/pemfile"
	"github.com/witan-kv/witan/internal/util/tlserror"
)

// The settings of the other side are not known, so own certificates are checked against the own
// settings. Those may differ for good reasons: a public CA signs the server, a private one the
// clients. A fault is therefore a reason to reject new files only if the files in use do not have it.

// role is one use of an own certificate.
type role struct {
	usage x509.ExtKeyUsage
	name  string // of the usage
	pair  func(*material) *keyPair
}

// roles returns the uses that the certificate files have. Self-signed certificates have none:
// nobody verifies them with a CA.
func (c *Config) roles() (roles []role) {
	if c.CertFile != "" && c.Listens {
		roles = append(roles, role{x509.ExtKeyUsageServerAuth, "serverAuth", func(m *material) *keyPair { return m.server }})
	}
	if c.ClientCertFile != "" || c.CertFile != "" && c.CAFile != "" && c.dials() {
		roles = append(roles, role{x509.ExtKeyUsageClientAuth, "clientAuth", (*material).outgoing})
	}
	return roles
}

func (c *Config) dials() bool { return c.Peers || c.Dials }

// fault is a reason why the other side would reject a certificate.
type fault struct {
	check string // the same for the same fault of another certificate
	err   error
}

const checkTrust = "trust"

// faults checks the certificate of a role as a process with the same settings would.
func (c *Credentials) faults(r role, m *material, now time.Time) (faults []fault) {
	pair := r.pair(m)
	add := func(check string, err error) {
		if err != nil {
			faults = append(faults, fault{check, fmt.Errorf("%w (%s)", err, tlserror.Describe(pair.Leaf))})
		}
	}
	add("handshake", pair.unusable)
	add("dates", checkDates(pair.Leaf, now))
	if !tlserror.Permits(pair.Leaf, r.usage) {
		add("usage", fmt.Errorf("the extended key usage of the certificate lacks %s", r.name))
	}
	if err := c.verify(r, pair.chain, m, now); err != nil {
		add(checkTrust, err)
		for _, ca := range pair.chain[1:] { // whichever CAs the other side trusts
			if err := checkDates(ca, now); err != nil {
				add("chain", fmt.Errorf("%q: %w", ca.Subject, err))
			}
		}
	}
	add("revoked", m.revoked.checkChain(m.path(pair)))
	if r.usage == x509.ExtKeyUsageServerAuth {
		for _, host := range c.config.Hosts {
			add("host "+host, pair.Leaf.VerifyHostname(host))
		}
	} else if c.config.CAFile != "" {
		add("name", c.config.checkName(pair.Leaf))
		add("peer", c.config.checkPeerKind(pair.Leaf))
	}
	return faults
}

// verify checks the signatures, dates and constraints of a chain.
func (c *Credentials) verify(r role, chain []*x509.Certificate, m *material, now time.Time) error {
	options := x509.VerifyOptions{Roots: m.pool, Intermediates: pemfile.Pool(chain[1:]), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{r.usage}}
	if !tlserror.Permits(chain[0], r.usage) {
		options.KeyUsages[0] = x509.ExtKeyUsageAny // a fault of its own, which must not hide others
	}
	if m.pool == nil && r.usage == x509.ExtKeyUsageClientAuth {
		return nil // no server verifies clients with the system's CAs
	}
	_, err := chain[0].Verify(options)
	if err != nil && m.pool != nil && !c.config.Peers && r.usage == x509.ExtKeyUsageServerAuth {
		options.Roots = nil // clients trust the system's CAs too
		if _, public := chain[0].Verify(options); public == nil {
			return nil
		}
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return fmt.Errorf("%q: %w", invalid.Cert.Subject, checkDates(invalid.Cert, now)) // without the time, which would be logged anew each second
	}
	return err
}

// checkReplacement returns why next must not replace the current material, or nil.
func (c *Credentials) checkReplacement(next *material, now time.Time) error {
	current := c.current.Load()
	for _, r := range c.config.roles() {
		was, is := r.pair(current), r.pair(next)
		// An expired certificate is not worth keeping. And where the CAs and lists only decide
		// which clients get in, they need not fit the own certificate.
		if now.After(was.Leaf.NotAfter) || !c.config.dials() && slices.EqualFunc(was.chain, is.chain, (*x509.Certificate).Equal) {
			continue
		}
		known := c.faults(r, current, now)
		for _, f := range c.faults(r, next, now) {
			if !slices.ContainsFunc(known, func(k fault) bool { return k.check == f.check }) {
				return fmt.Errorf("the other side would refuse this process: %w", f.err)
			}
		}
		if err := c.config.checkSameHosts(r, was, is); err != nil {
			return fmt.Errorf("the other side would refuse this process: %w", err)
		}
	}
	return c.checkLastServer(current, next, now)
}

// checkSameHosts compares the hosts of two certificates where Hosts does not say which ones count:
// for a server that advertises none, and for the address that a peer's connections come from.
func (c *Config) checkSameHosts(r role, was, is *keyPair) error {
	counts := len(c.Hosts) == 0
	if r.usage == x509.ExtKeyUsageClientAuth {
		counts = c.ClientCertFile != "" && c.Peers && c.CAFile != "" && !c.restrictsNames() && !c.SkipAddressCheck
	}
	before, after := hostsOf(was.Leaf), hostsOf(is.Leaf)
	if !counts || len(before) == 0 || coversAny(is.Leaf, before) || coversAny(was.Leaf, after) {
		return nil
	}
	return fmt.Errorf("the certificate is for %q, and for none of the former hosts %q", after, before)
}

// checkLastServer keeps a process whose own certificate says nothing about the CA file, such as a
// gateway without one, from a file that shares no CA with the old one and does not verify the
// server that it has seen last.
func (c *Credentials) checkLastServer(current, next *material, now time.Time) error {
	chain := c.lastServer.Load()
	isKept := func(ca *x509.Certificate) bool { return slices.ContainsFunc(next.authorities, ca.Equal) }
	if chain == nil || !c.config.dials() || c.config.CAFile == "" || slices.ContainsFunc(current.authorities, isKept) {
		return nil
	}
	if slices.ContainsFunc(c.config.roles(), func(r role) bool {
		return r.usage == x509.ExtKeyUsageClientAuth && c.verify(r, r.pair(next).chain, next, now) == nil
	}) {
		return nil
	}
	if err := c.verify(role{usage: x509.ExtKeyUsageAny}, *chain, next, now); err != nil {
		return fmt.Errorf("this process would refuse the members: %w (%s)", err, tlserror.Describe((*chain)[0]))
	}
	return nil
}

// warnOfFaults logs what is wrong with files that are used all the same. old is nil at the start.
func (c *Credentials) warnOfFaults(old, m *material, now time.Time) {
	if old == nil || old.pool != m.pool {
		for _, err := range m.skipped {
			c.config.Logger.Warn().Err(err).Str("file", c.config.CAFile).Msg("an entry of a CA file cannot be read and is skipped")
		}
	}
	logged := map[string]bool{}
	for _, r := range c.config.roles() {
		for _, f := range c.faults(r, m, now) {
			// Clients often trust other CAs than those that sign their own certificates.
			isUsual := f.check == checkTrust && !c.config.Peers && errors.As(f.err, new(x509.UnknownAuthorityError)) &&
				(old == nil || c.verify(r, r.pair(old).chain, old, now) != nil)
			if !isUsual && !logged[f.err.Error()] {
				logged[f.err.Error()] = true
				c.config.Logger.Warn().Err(f.err).Msg("the other side will probably refuse a certificate of this process")
			}
		}
	}
}

// tryHandshake serves one handshake in memory. It fails for a key that TLS or the chosen cipher
// suites cannot use.
func (c *Config) tryHandshake(cert *tls.Certificate) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	server, client := c.baseConfig(), c.baseConfig()
	server.Certificates, server.SessionTicketsDisabled = []tls.Certificate{*cert}, true
	client.InsecureSkipVerify = true //nolint:gosec // the chain is checked separately
	near, far := net.Pipe()
	served := make(chan error, 1)
	go func() {
		defer far.Close()
		served <- tls.Server(far, server).HandshakeContext(ctx)
	}()
	err := tls.Client(near, client).HandshakeContext(ctx)
	_ = near.Close()
	if failure := <-served; failure != nil && !errors.Is(failure, io.ErrClosedPipe) && !isDisconnect(failure) {
		err = failure
	}
	if err != nil {
		return fmt.Errorf("a handshake with the certificate fails: %w", err)
	}
	return nil
}
