package clusterkey

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"slices"
	"time"
)

// Skew is how long a certificate is valid before it was signed, for clocks that are behind.
const Skew = 30 * 24 * time.Hour

// CA signs the certificates of one side, peers or clients.
type CA struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey

	// Both are set during a rotation. cross has the name and key of cert, and previous has signed it.
	previous, cross *x509.Certificate
}

// newCA returns a CA that succeeds previous, which may be nil. Its dates do not depend on the clock.
func newCA(name string, previous *CA) (*CA, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC),
		NotAfter:  time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // no expiry (RFC 5280 §4.1.2.5)
		KeyUsage:  x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:      true, BasicConstraintsValid: true,
	}
	ca := &CA{cert: template, key: key}
	if ca.cert, err = ca.sign(template, key); err != nil || previous == nil {
		return ca, err
	}
	ca.previous = previous.cert
	ca.cross, err = previous.sign(template, key)
	return ca, err
}

func (ca *CA) sign(template *x509.Certificate, subject *ecdsa.PrivateKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, ca.cert, subject.Public(), ca.key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

// Certificate returns the CA's own certificate.
func (ca *CA) Certificate() *x509.Certificate { return ca.cert }

// Trusted returns the CAs with which to verify the other side.
func (ca *CA) Trusted() []*x509.Certificate {
	if ca.previous == nil {
		return []*x509.Certificate{ca.cert}
	}
	return []*x509.Certificate{ca.cert, ca.previous}
}

// WorksWith reports whether members with the two CAs accept each other. Two successors of one CA do, until either finishes.
func (ca *CA) WorksWith(other *CA) bool {
	return slices.ContainsFunc(ca.Trusted(), func(c *x509.Certificate) bool { return slices.ContainsFunc(other.Trusted(), c.Equal) })
}

// Subject is what a certificate stands for.
type Subject struct {
	user   string
	hosts  []string
	usages []x509.ExtKeyUsage
}

// User is a client. Its certificate cannot serve.
func User(name string) Subject {
	return Subject{user: name, usages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
}

// Server is the client port of a member or a gateway. Its certificate names no user and cannot log in.
func Server(hosts []string) Subject {
	return Subject{hosts: hosts, usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
}

// Peer is a member at either end of a connection between members.
func Peer(hosts []string) Subject {
	return Subject{hosts: hosts, usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
}

// Issue returns a certificate with its chain and a new private key.
func (ca *CA) Issue(s Subject, now time.Time, validity time.Duration) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{Organization: []string{"witan"}, CommonName: s.user},
		NotBefore: now.Add(-Skew), NotAfter: now.Add(validity),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: s.usages, BasicConstraintsValid: true,
	}
	for _, host := range s.hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	leaf, err := ca.sign(template, key)
	if err != nil {
		return nil, err
	}
	cert := &tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key, Leaf: leaf}
	if ca.cross != nil {
		cert.Certificate = append(cert.Certificate, ca.cross.Raw)
	}
	return cert, nil
}
