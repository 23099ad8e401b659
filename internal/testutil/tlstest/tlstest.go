// Package tlstest issues certificates for tests.
package tlstest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Cert is a certificate with its key, in memory and in PEM files.
type Cert struct {
	tls.Certificate
	File, KeyFile string
}

// CA is a certificate authority. Its files are removed when the test ends.
type CA struct {
	Cert
	tb  testing.TB
	dir string
}

// NewCA returns a CA with a name of its own.
func NewCA(tb testing.TB) *CA {
	ca := &CA{tb: tb, dir: tb.TempDir()}
	ca.Cert = ca.Issue("CA "+rand.Text(), func(c *x509.Certificate) {
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
	})
	return ca
}

// ClientOnly is an option of Issue: servers cannot use the certificate.
func ClientOnly(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }

// Expired is an option of Issue.
func Expired(c *x509.Certificate) { c.NotAfter = c.NotBefore.Add(time.Minute) }

// WrongHost is an option of Issue: the certificate is not for this machine.
func WrongHost(c *x509.Certificate) { c.DNSNames, c.IPAddresses = nil, []net.IP{{192, 0, 2, 1}} }

// defaultEnd is shared by all certificates. One that was issued a second after its CA would otherwise
// outlast it, which a member warns of.
var defaultEnd = time.Now().Add(24 * time.Hour)

// Issue returns a certificate with a common name. Unless options change it, it is
// valid for a day, for servers and clients, at localhost and 127.0.0.1.
func (ca *CA) Issue(name string, options ...func(*x509.Certificate)) Cert {
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: defaultEnd,
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{{127, 0, 0, 1}},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, option := range options {
		option(template)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	ca.check(err)
	parent, signer := ca.Leaf, ca.PrivateKey
	if parent == nil {
		parent, signer = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	ca.check(err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	ca.check(err)
	cert := Cert{File: ca.write("CERTIFICATE", der), KeyFile: ca.write("PRIVATE KEY", keyDER)}
	cert.Certificate, err = tls.LoadX509KeyPair(cert.File, cert.KeyFile)
	ca.check(err)
	return cert
}

// Revoke returns the path of a new revocation list.
func (ca *CA) Revoke(certs ...Cert) string {
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: time.Now(), NextUpdate: ca.Leaf.NotAfter}
	for _, c := range certs {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: c.Leaf.SerialNumber, RevocationTime: time.Now()})
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, ca.Leaf, ca.PrivateKey.(crypto.Signer))
	ca.check(err)
	return ca.write("X509 CRL", der)
}

// ClientConfig returns the settings of a client that trusts the CA and shows
// cert, whoever signed it. With the zero Cert it shows none.
func (ca *CA) ClientConfig(cert Cert) *tls.Config {
	pool := x509.NewCertPool()
	pool.AddCert(ca.Leaf)
	return &tls.Config{
		RootCAs: pool, MinVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert.Certificate, nil },
	}
}

func (ca *CA) write(kind string, der []byte) string {
	path := filepath.Join(ca.dir, rand.Text()+".pem")
	ca.check(os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	return path
}

func (ca *CA) check(err error) {
	ca.tb.Helper()
	if err != nil {
		ca.tb.Fatal(err)
	}
}
