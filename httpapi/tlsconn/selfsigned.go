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

	"github.com/witan-kv/witan/internal/util/durable"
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

// lifeLeft returns the fraction of a certificate's validity that lies after now.
func lifeLeft(cert *x509.Certificate, now time.Time) float64 {
	return cert.NotAfter.Sub(now).Seconds() / cert.NotAfter.Sub(cert.NotBefore).Seconds()
}

// readSelfSigned takes the certificate of an earlier start, or makes one. The
// files are not synced: damaged ones are replaced at the next start.
func (c *Config) readSelfSigned(current *material, now time.Time) (change, error) {
	certFile, keyFile := filepath.Join(c.AutoDir, AutoCertFile), filepath.Join(c.AutoDir, AutoKeyFile)
	own := material{server: current.server}
	apply := func(m *material) { m.server = own.server }
	load := func() error {
		cert, err := tls.LoadX509KeyPair(certFile, keyFile)
		if err == nil {
			own.server = &keyPair{Certificate: &cert, chain: []*x509.Certificate{cert.Leaf}}
		}
		return err
	}
	if own.server == nil {
		if err := os.MkdirAll(c.AutoDir, 0o700); err != nil {
			return nil, err
		}
		_ = load() // without the files, a certificate is made
	}
	isMissing := func(host string) bool { return own.server.Leaf.VerifyHostname(host) != nil }
	if !c.needsRenewal(&own, now) && !slices.ContainsFunc(c.AutoHosts, isMissing) {
		return apply, nil
	}
	cert, key, err := c.selfSign(own.server, now)
	if err != nil {
		return nil, err
	}
	if err := writeBlock(keyFile, "PRIVATE KEY", key); err != nil {
		return nil, err
	}
	if err := writeBlock(certFile, "CERTIFICATE", cert); err != nil {
		return nil, err
	}
	return apply, load()
}

// selfSign returns a certificate and its key in DER. The key is that of old, if
// there is one, so that clients can pin it.
func (c *Config) selfSign(old *keyPair, now time.Time) (cert, key []byte, err error) {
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
