package main

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/httpapi/tlsconn"
)

// useLocalTLS fills in what the flags leave open from the settings of the local
// member. It trusts exactly that member's certificate, under a name from it:
// the certificate is seldom valid for the loopback address.
func (o *healthOptions) useLocalTLS(env []string) error {
	c, _, err := parseConfig(nil, env)
	if err != nil {
		return err
	}
	side := c.TLS.Client
	if side.selfSigned() {
		dir := c.selfSignedDir("client")
		side.CertFile, side.KeyFile = filepath.Join(dir, tlsconn.AutoCertFile), filepath.Join(dir, tlsconn.AutoKeyFile)
	}
	if o.certFile == "" && side.CAFile != "" {
		o.certFile, o.keyFile = cmp.Or(side.ClientCertFile, side.CertFile), cmp.Or(side.ClientKeyFile, side.KeyFile)
	}
	if o.caFile != "" || side.CertFile == "" {
		return nil
	}
	own, err := tls.LoadX509KeyPair(side.CertFile, side.KeyFile)
	if err != nil {
		return fmt.Errorf("the certificate of the local member: %w", err)
	}
	o.caFile = side.CertFile
	if names := own.Leaf.DNSNames; len(names) > 0 {
		o.serverName = strings.Replace(names[0], "*", "any", 1)
	} else if ips := own.Leaf.IPAddresses; len(ips) > 0 {
		o.serverName = ips[0].String()
	}
	return nil
}
