package tlsconn

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/durable"
)

// The files in Config.AutoDir, named as etcd names them.
const (
	AutoCertFile = "cert.pem"
	AutoKeyFile  = "key.pem"
)

// needsRenewal reports whether the self-signed certificate is missing, not valid
// yet, or in the last third of its life.
func (c *Config) needsRenewal(m *material, now time.Time) bool {
	return m.server == nil || now.Before(m.server.Leaf.NotBefore) || lifeLeft(m.server.Leaf, now) < 1.0/3
}

// loadSelfSigned takes the certificate of an earlier start, or makes one. The
// files are not synced: damaged ones are replaced at the next start.
func (c *Config) loadSelfSigned(m *material, now time.Time) error {
	certFile, keyFile := filepath.Join(c.AutoDir, AutoCertFile), filepath.Join(c.AutoDir, AutoKeyFile)
	if m.server == nil {
		if err := os.MkdirAll(c.AutoDir, 0o700); err != nil {
			return err
		}
		if pair, err := tls.LoadX509KeyPair(certFile, keyFile); err == nil {
			m.server = &pair
		}
	}
	isMissing := func(host string) bool { return m.server.Leaf.VerifyHostname(host) != nil }
	if !c.needsRenewal(m, now) && !slices.ContainsFunc(c.AutoHosts, isMissing) {
		return nil
	}
	cert, key, err := c.selfSign(m.server, now)
	if err != nil {
		return err
	}
	if err := writeBlock(keyFile, "PRIVATE KEY", key); err != nil {
		return err
	}
	if err := writeBlock(certFile, "CERTIFICATE", cert); err != nil {
		return err
	}
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	m.server = &pair
	return err
}

// selfSign returns a certificate and its key in DER. The key is that of old, if
// there is one, so that clients can pin it.
func (c *Config) selfSign(old *tls.Certificate, now time.Time) (cert, key []byte, err error) {
	var signer crypto.Signer
	if old != nil {
		signer = old.PrivateKey.(crypto.Signer)
	} else if signer, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{Organization: []string{"witan"}},
		NotBefore:             now.Add(-time.Hour), // for clients whose clocks are behind
		NotAfter:              now.Add(c.AutoValidity),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	for _, host := range c.AutoHosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	if cert, err = x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer); err != nil {
		return nil, nil, err
	}
	key, err = x509.MarshalPKCS8PrivateKey(signer)
	return cert, key, err
}

// writeBlock replaces a PEM file in one step.
func writeBlock(path, kind string, der []byte) error {
	return durable.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}
