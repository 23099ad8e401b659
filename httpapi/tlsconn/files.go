package tlsconn

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// source is a set of files that are read together. Sources are independent: a
// broken certificate does not hold up a new revocation list.
type source struct {
	paths []string
	load  func(*material, time.Time) error
	due   func(*material, time.Time) bool // if set, decides in place of the files' times

	seen    []os.FileInfo // of paths, before the last read
	failure string        // of the last read, "" if it worked
}

func (c *Config) sources() []*source {
	all := []*source{
		{paths: []string{c.CertFile, c.KeyFile}, load: c.loadServer},
		{paths: []string{c.ClientCertFile, c.ClientKeyFile}, load: c.loadClient},
		{paths: []string{c.AutoDir}, load: c.loadSelfSigned, due: c.needsRenewal},
		{paths: []string{c.CAFile}, load: c.loadAuthorities},
		{paths: []string{c.CRLFile}, load: c.loadRevocations},
	}
	return slices.DeleteFunc(all, func(s *source) bool { return s.paths[0] == "" })
}

func (s *source) read(m *material, now time.Time) error {
	s.seen = s.stat()
	if err := s.load(m, now); err != nil {
		return fmt.Errorf("%s: %w", strings.Join(s.paths, ", "), err)
	}
	return nil
}

// stat follows symbolic links, which Kubernetes swaps to update a secret.
func (s *source) stat() []os.FileInfo {
	infos := make([]os.FileInfo, len(s.paths))
	for i, path := range s.paths {
		infos[i], _ = os.Stat(path) // nil counts as changed, and reading says why
	}
	return infos
}

func (s *source) isStale(m *material, now time.Time) bool {
	if s.due != nil {
		return s.due(m, now)
	}
	return s.failure != "" || !slices.EqualFunc(s.seen, s.stat(), func(a, b os.FileInfo) bool {
		return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
	})
}

func (c *Config) loadServer(m *material, now time.Time) (err error) {
	m.server, err = c.readPair(c.CertFile, c.KeyFile, m.server, now)
	if err == nil && c.Listens && !canServe(m.server.Leaf) {
		return errors.New("the certificate is not for servers; its extended key usage needs serverAuth")
	}
	return err
}

func (c *Config) loadClient(m *material, now time.Time) (err error) {
	m.client, err = c.readPair(c.ClientCertFile, c.ClientKeyFile, m.client, now)
	return err
}

// readPair reads a certificate and its key to replace old. At startup old is nil, and an expired
// certificate is accepted: the member can still vote, and loads a new file later.
func (c *Config) readPair(certFile, keyFile string, old *tls.Certificate, now time.Time) (*tls.Certificate, error) {
	if _, err := readBlocks(certFile, "CERTIFICATE"); err != nil {
		return nil, err // crypto/tls would accept a truncated chain
	}
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	if leaf := pair.Leaf; old != nil && (now.Before(leaf.NotBefore) || now.After(leaf.NotAfter)) {
		return nil, fmt.Errorf("the certificate is valid from %s to %s only", leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
	}
	if info, err := os.Stat(keyFile); old == nil && err == nil && info.Mode().Perm()&0o004 != 0 {
		c.Logger.Warn().Str("file", keyFile).Msg("all users of this machine may read a private key; chmod 0600 keeps them out")
	}
	return &pair, nil
}

func (c *Config) loadAuthorities(m *material, _ time.Time) error {
	blocks, err := readBlocks(c.CAFile, "CERTIFICATE")
	if err != nil {
		return err
	}
	m.authorities, m.pool = nil, x509.NewCertPool()
	for _, der := range blocks {
		ca, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		m.authorities = append(m.authorities, ca)
		m.pool.AddCert(ca)
	}
	return nil
}

func (c *Config) loadRevocations(m *material, _ time.Time) (err error) {
	m.revoked, err = readRevocations(c.CRLFile)
	return err
}

// readBlocks returns the PEM blocks of one type, at least one. A file that is not
// PEM is returned whole, as DER.
func readBlocks(path, kind string) ([][]byte, error) {
	text, err := os.ReadFile(filepath.Clean(path))
	if err != nil {
		return nil, err
	}
	begun := bytes.Count(text, []byte("-----BEGIN"))
	if begun == 0 {
		return [][]byte{text}, nil
	}
	var blocks [][]byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if begun--; block.Type == kind {
			blocks = append(blocks, block.Bytes)
		}
	}
	switch {
	case begun > 0:
		return nil, errors.New("a PEM block is damaged or cut off")
	case len(blocks) == 0:
		return nil, fmt.Errorf("there is no PEM block of type %s", kind)
	}
	return blocks, nil
}
