package tlsconn

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/util/pemfile"
	"github.com/witan-kv/witan/internal/util/tlserror"
)

// source is a set of files that are read together.
type source struct {
	paths []string
	read  func(current *material, now time.Time) (change, error)
	due   func(*material, time.Time) bool // if set, decides in place of the files' times

	seen    []os.FileInfo // of paths, before the last read
	failure string        // why the files are not in use, "" if they are
}

// change puts what a source has read into a material.
type change func(*material)

func (c *Config) sources() []*source {
	all := []*source{
		{paths: []string{c.CertFile, c.KeyFile}, read: c.readServer},
		{paths: []string{c.ClientCertFile, c.ClientKeyFile}, read: c.readClient},
		{paths: []string{c.AutoDir}, read: c.readSelfSigned, due: c.needsRenewal},
		{paths: []string{c.ClusterKey}, read: c.readClusterKey},
		{paths: []string{c.CAFile}, read: c.readAuthorities},
		{paths: []string{c.CRLFile}, read: c.readRevocations},
	}
	return slices.DeleteFunc(all, func(s *source) bool { return s.paths[0] == "" })
}

func (s *source) load(current *material, now time.Time) (change, error) {
	s.seen = s.stat()
	return s.read(current, now)
}

// blame adds the names of the files to err.
func (s *source) blame(err error) error {
	return fmt.Errorf("%s: %w", strings.Join(s.paths, ", "), err)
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

// keyPair is an own certificate.
type keyPair struct {
	*tls.Certificate
	chain    []*x509.Certificate // Leaf, then the intermediate CAs
	unusable error               // why no handshake can use it; nil if one can
}

// leaf returns the certificate, or nil if p is nil.
func (p *keyPair) leaf() *x509.Certificate {
	if p == nil {
		return nil
	}
	return p.Leaf
}

func (c *Config) readServer(current *material, now time.Time) (change, error) {
	pair, err := c.readPair(c.CertFile, c.KeyFile, current.server, now)
	if err != nil {
		return nil, err
	}
	if c.Listens && !tlserror.Permits(pair.Leaf, x509.ExtKeyUsageServerAuth) {
		return nil, errors.New("the certificate is not for servers; its extended key usage needs serverAuth")
	}
	if c.Listens && pair.unusable == nil {
		pair.unusable = c.tryHandshake(pair.Certificate)
	}
	return func(m *material) { m.server = pair }, nil
}

func (c *Config) readClient(current *material, now time.Time) (change, error) {
	pair, err := c.readPair(c.ClientCertFile, c.ClientKeyFile, current.client, now)
	return func(m *material) { m.client = pair }, err
}

// readPair reads a certificate and its key to replace old. At startup old is nil, and an expired
// certificate is accepted: the member can still vote, and loads a new file later.
func (c *Config) readPair(certFile, keyFile string, old *keyPair, now time.Time) (*keyPair, error) {
	cert, err := pemfile.KeyPair(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	if err := checkDates(cert.Leaf, now); err != nil && old != nil {
		return nil, err
	}
	if old == nil {
		c.warnIfPublic(keyFile)
	}
	return newKeyPair(cert), nil
}

func (c *Config) warnIfPublic(keyFile string) {
	if info, err := os.Stat(keyFile); err == nil && info.Mode().Perm()&0o004 != 0 {
		c.Logger.Warn().Str("file", keyFile).Msg("all users of this machine may read a private key; chmod 0600 keeps them out")
	}
}

func newKeyPair(cert *tls.Certificate) *keyPair {
	pair := &keyPair{Certificate: cert}
	for i, der := range cert.Certificate {
		if parsed, err := x509.ParseCertificate(der); err != nil {
			pair.unusable = fmt.Errorf("certificate %d of the chain: %w", i+1, err)
		} else {
			pair.chain = append(pair.chain, parsed)
		}
	}
	return pair
}

func checkDates(cert *x509.Certificate, now time.Time) error {
	if now.Before(cert.NotBefore) || now.After(cert.NotAfter) {
		return fmt.Errorf("the certificate is valid from %s to %s only", cert.NotBefore.Format(time.RFC3339), cert.NotAfter.Format(time.RFC3339))
	}
	return nil
}

func (c *Config) readAuthorities(*material, time.Time) (change, error) {
	cas, skipped, err := pemfile.Authorities(c.CAFile)
	if err != nil {
		return nil, err
	}
	if slices.Contains(skipped, pemfile.ErrCutOff) {
		return nil, pemfile.ErrCutOff // more CAs may follow
	}
	pool := pemfile.Pool(cas)
	return func(m *material) { m.authorities, m.pool, m.skipped = cas, pool, skipped }, nil
}
