package pemfile

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
)

const certificate, privateKey = "CERTIFICATE", "PRIVATE KEY"

// Authorities returns the certificates of a CA bundle, at least one. Bundles collect entries from
// many sources, so those that cannot be parsed are returned as skipped.
func Authorities(path string) (cas []*x509.Certificate, skipped []error, err error) {
	blocks, err := readBlocks(path, certificate)
	if err != nil {
		return nil, nil, err
	}
	for _, b := range blocks {
		if b.err != nil {
			skipped = append(skipped, b.err)
		} else if ca, err := x509.ParseCertificate(b.Bytes); err != nil {
			skipped = append(skipped, fmt.Errorf("the certificate in line %d: %w", b.line, err))
		} else {
			cas = append(cas, ca)
		}
	}
	if len(cas) == 0 {
		return nil, nil, skipped[0]
	}
	return cas, skipped, nil
}

// Pool returns a pool of the certificates.
func Pool(certs []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, cert := range certs {
		pool.AddCert(cert)
	}
	return pool
}

// KeyPair returns a certificate, followed by its chain, with its key. Both may be in one file.
func KeyPair(certFile, keyFile string) (*tls.Certificate, error) {
	chain, err := Read(certFile, certificate)
	if err != nil {
		return nil, fmt.Errorf("the certificate: %w", err)
	}
	key, err := readKey(keyFile)
	if err != nil {
		return nil, fmt.Errorf("the key: %w", err)
	}
	var text []byte
	for _, der := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: certificate, Bytes: der})...)
	}
	pair, err := tls.X509KeyPair(text, pem.EncodeToMemory(key))
	if err != nil {
		return nil, err
	}
	return &pair, nil
}

// readKey returns the first key of a file.
func readKey(path string) (*pem.Block, error) {
	blocks, err := readBlocks(path, privateKey)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(blocks, func(b block) bool { return b.err == nil })
	if i < 0 {
		return nil, blocks[0].err
	}
	key := blocks[i].Block
	if key.Type == "ENCRYPTED "+privateKey || strings.Contains(key.Headers["Proc-Type"], "ENCRYPTED") {
		return nil, errors.New("it is encrypted with a passphrase; decrypt it with openssl pkey -in ENCRYPTED.key -out PLAIN.key")
	}
	return key, nil
}
