// Package clienttls turns the TLS flags that witanctl and witan health share into the settings of a client.
package clienttls

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/util/pemfile"
)

// Options say whom a client trusts, and which certificate it presents. Any field may be empty.
type Options struct {
	// The values of --ca-file, --cert-file, --key-file and --cluster-key.
	CAFile, CertFile, KeyFile, ClusterKey string

	// Roots are trusted beside the CAs of CAFile and of the cluster key.
	Roots []*x509.Certificate
	// SystemRoots adds the system's CAs to those. If there are no others, the system's are trusted anyway.
	SystemRoots bool
	// OnlyCAFile means that no other CA is trusted if CAFile is set.
	OnlyCAFile bool
	// Skipped is told each entry of CAFile that cannot be read.
	Skipped func(error)

	// KeyUser is the user in the certificate that the cluster key signs. CertFile replaces that certificate.
	KeyUser string
	// Cert is presented if there is neither a CertFile nor a cluster key.
	Cert *tls.Certificate
}

// Config returns the settings. The certificate is sent even if the server asks for another CA, so that an error names
// the real fault. It is read or signed for each connection, because a long watch outlives a short-lived one.
func Config(o Options) (*tls.Config, error) {
	fromFile, err := o.readCAFile()
	if err != nil {
		return nil, err
	}
	key, err := o.readClusterKey()
	if err != nil {
		return nil, err
	}
	if (o.CertFile == "") != (o.KeyFile == "") {
		return nil, errors.New("--cert-file and --key-file are needed together")
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: o.pool(fromFile, key)}
	if o.CertFile == "" && key == nil && o.Cert == nil {
		return config, nil
	}
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return o.certificate(key) }
	if _, err := o.certificate(key); err != nil {
		return nil, err
	}
	return config, nil
}

// Own returns the certificate that a result of Config presents now, or nil. config may be nil.
func Own(config *tls.Config) *x509.Certificate {
	if config == nil || config.GetClientCertificate == nil {
		return nil
	}
	pair, err := config.GetClientCertificate(nil)
	if err != nil {
		return nil
	}
	return pair.Leaf
}

func (o Options) readCAFile() ([]*x509.Certificate, error) {
	if o.CAFile == "" {
		return nil, nil
	}
	cas, skipped, err := pemfile.Authorities(o.CAFile)
	if _, unread := errors.AsType[*fs.PathError](err); unread {
		return nil, err // it names the file, in etcdctl's words
	}
	if err != nil {
		return nil, fmt.Errorf("--ca-file: %s has no certificate: %w", o.CAFile, err)
	}
	if o.Skipped != nil {
		for _, err := range skipped {
			o.Skipped(err)
		}
	}
	return cas, nil
}

func (o Options) readClusterKey() (*clusterkey.Key, error) {
	if err := clusterkey.CheckPath(o.ClusterKey); err != nil || o.ClusterKey == "" {
		return nil, err
	}
	key, err := clusterkey.Read(o.ClusterKey)
	if err != nil {
		return nil, fmt.Errorf("--cluster-key: %s: %w", o.ClusterKey, err)
	}
	return key, nil
}

// pool returns the CAs that verify a server. nil means the system's.
func (o Options) pool(fromFile []*x509.Certificate, key *clusterkey.Key) *x509.CertPool {
	if o.OnlyCAFile && o.CAFile != "" {
		return pemfile.Pool(fromFile)
	}
	cas := slices.Concat(fromFile, o.Roots)
	if key != nil {
		cas = append(cas, key.Clients.Trusted()...)
	}
	if len(cas) == 0 {
		return nil
	}
	pool := x509.NewCertPool()
	if o.SystemRoots {
		if system, err := x509.SystemCertPool(); err == nil { // a container may have none
			pool = system
		}
	}
	for _, ca := range cas {
		pool.AddCert(ca)
	}
	return pool
}

func (o Options) certificate(key *clusterkey.Key) (*tls.Certificate, error) {
	switch {
	case o.CertFile != "":
		pair, err := pemfile.KeyPair(o.CertFile, o.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("%s, %s: %w", o.CertFile, o.KeyFile, err)
		}
		return pair, nil
	case key != nil:
		return key.Clients.Issue(clusterkey.User(o.KeyUser), time.Now(), clusterkey.Skew)
	}
	return o.Cert, nil
}
