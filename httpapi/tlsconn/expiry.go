package tlsconn

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"
)

const (
	day = 24 * time.Hour

	// The time before an expiry that counts as soon is a tenth of the validity, within these limits.
	minNotice, maxNotice = time.Hour, 90 * day
	// caNotice is the least for a CA that expires before the own certificate: renewing that in
	// time is then not enough.
	caNotice = 30 * day
)

// The values of Expiry.Kind.
const (
	KindCertificate  = "certificate"  // an own one
	KindIntermediate = "intermediate" // follows an own certificate in its file
	KindCA           = "ca"           // signs an own certificate; if none does, the CA that lasts longest
	KindExtraCA      = "extra-ca"     // any other entry of the CA file
	KindCRL          = "crl"          // a revocation list, which is used also after its next update was due
)

// Expiry is the end of something that handshakes depend on.
type Expiry struct {
	Kind    string
	Subject string    // of a revocation list: its issuer
	At      time.Time // the end of the validity, or the next update
	Soon    time.Time // when warnings begin
}

// Expiries returns the ends of all that is in use. No two have the same kind and subject.
func (c *Credentials) Expiries() []Expiry { return slices.Clone(c.current.Load().expiries) }

func newExpiry(kind, subject string, from, to time.Time) Expiry {
	return Expiry{Kind: kind, Subject: subject, At: to, Soon: to.Add(-min(max(to.Sub(from)/10, minNotice), maxNotice))}
}

func (m *material) listExpiries() (all []Expiry) {
	var own, paths []*x509.Certificate
	add := func(kind string, cert *x509.Certificate) {
		e := newExpiry(kind, cert.Subject.String(), cert.NotBefore, cert.NotAfter)
		outlives := func(leaf *x509.Certificate) bool { return leaf.NotAfter.After(cert.NotAfter) }
		if kind != KindCertificate && (len(own) == 0 || slices.ContainsFunc(own, outlives)) && e.At.Sub(e.Soon) < caNotice {
			e.Soon = e.At.Add(-caNotice)
		}
		if i := slices.IndexFunc(all, func(o Expiry) bool { return o.Kind == kind && o.Subject == e.Subject }); i < 0 {
			all = append(all, e)
		} else if e.At.Before(all[i].At) {
			all[i] = e
		}
	}
	for _, pair := range m.pairs() {
		own, paths = append(own, pair.Leaf), append(paths, m.path(pair)...)
		add(KindCertificate, pair.Leaf)
	}
	for _, pair := range m.pairs() {
		for _, cert := range pair.chain[1:] {
			if !isRenewed(cert, slices.Concat(pair.chain, m.authorities)) && !slices.ContainsFunc(m.authorities, cert.Equal) {
				add(KindIntermediate, cert)
			}
		}
	}
	cas := slices.DeleteFunc(slices.Clone(m.authorities), func(ca *x509.Certificate) bool { return isRenewed(ca, m.authorities) })
	isNeeded := func(ca *x509.Certificate) bool { return slices.ContainsFunc(paths, ca.Equal) }
	if len(cas) > 0 && !slices.ContainsFunc(cas, isNeeded) {
		paths = append(paths, slices.MaxFunc(cas, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }))
	}
	for _, ca := range cas {
		if isNeeded(ca) {
			add(KindCA, ca)
		} else {
			add(KindExtraCA, ca)
		}
	}
	return append(all, m.lists...)
}

// isRenewed reports whether one of others has the name and key of cert and lasts longer.
func isRenewed(cert *x509.Certificate, others []*x509.Certificate) bool {
	return slices.ContainsFunc(others, func(o *x509.Certificate) bool {
		return o.NotAfter.After(cert.NotAfter) && bytes.Equal(o.RawSubject, cert.RawSubject) && bytes.Equal(o.RawSubjectPublicKeyInfo, cert.RawSubjectPublicKeyInfo)
	})
}

// path returns the chain of pair and the CAs above it. Unlike Verify it works after their expiry.
func (m *material) path(pair *keyPair) []*x509.Certificate {
	path := slices.Clone(pair.chain)
	for i := 0; i < len(path); i++ {
		for _, ca := range m.authorities {
			if bytes.Equal(ca.RawSubject, path[i].RawIssuer) && !slices.ContainsFunc(path, ca.Equal) && path[i].CheckSignatureFrom(ca) == nil {
				path = append(path, ca)
			}
		}
	}
	return path
}

// warnOfExpiry warns of each thing that expires soon once a day, and again when it has expired.
func (c *Credentials) warnOfExpiry(now time.Time) {
	warned := map[Expiry]time.Time{}
	for _, e := range c.current.Load().expiries {
		if now.Before(e.Soon) {
			continue
		}
		if last := c.warned[e]; now.Sub(last) < day && last.After(e.At) == now.After(e.At) {
			warned[e] = last
			continue
		}
		warned[e] = now
		if e.Kind == KindCRL {
			c.config.Logger.Warn().Str("issuer", e.Subject).Time("next-update", e.At).Msg("the next update of a revocation list is due soon or overdue")
		} else {
			c.config.Logger.Warn().Str("kind", e.Kind).Str("subject", e.Subject).Time("expires", e.At).
				Msg("a certificate of this process expires soon or has expired")
		}
	}
	c.warned = warned
}
