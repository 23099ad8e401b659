package cli

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/clusterkey"
)

// useClusterKey makes config trust the members of --cluster-key, and present a certificate for root.
func (c Connection) useClusterKey(config *tls.Config) error {
	if err := clusterkey.CheckPath(c.ClusterKey); err != nil {
		return err
	}
	key, err := clusterkey.Read(c.ClusterKey)
	if err != nil {
		return fmt.Errorf("--cluster-key: %s: %w", c.ClusterKey, err)
	}
	if config.RootCAs == nil {
		config.RootCAs = x509.NewCertPool()
	}
	for _, ca := range key.Clients.Trusted() {
		config.RootCAs.AddCert(ca)
	}
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return key.Clients.Issue(clusterkey.User("root"), time.Now(), clusterkey.Skew)
	}
	return nil
}

// keyedEndpoints returns the given endpoints for --cluster-key, whose certificate needs TLS.
func keyedEndpoints(given []string) ([]string, error) {
	if len(given) == 0 {
		given = []string{defaultV3Endpoint}
	}
	for i, endpoint := range given {
		if strings.HasPrefix(endpoint, "http://") {
			return nil, Usagef("--cluster-key needs TLS; write https:// in --endpoints")
		}
		given[i] = withScheme(endpoint, new(tls.Config))
	}
	return given, nil
}
