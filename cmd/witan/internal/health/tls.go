package health

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/clienttls"
	"github.com/witan-kv/witan/internal/util/pemfile"
	"github.com/witan-kv/witan/internal/util/tlserror"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// client returns an HTTP client. It ignores HTTP_PROXY, so that a proxy cannot affect the result.
func (o *options) client() (*http.Client, error) {
	tlsConfig, err := clienttls.Config(clienttls.Options{
		CAFile: o.caFile, CertFile: o.certFile, KeyFile: o.keyFile, ClusterKey: o.clusterKey,
		Roots: o.roots, SystemRoots: o.systemRoots, Cert: o.cert,
		OnlyCAFile: true, // the other CAs may come from settings that the caller has not named
		KeyUser:    "",   // a probe needs no user
	})
	if err != nil {
		return nil, err
	}
	tlsConfig.ServerName = o.serverName
	o.own = clienttls.Own(tlsConfig)
	transport := unixsocket.NewTransport(&http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true})
	return &http.Client{Timeout: o.timeout, Transport: transport}, nil
}

// useClientVariables adds the TLS files that witanctl would use. They may be meant for another
// cluster, so they take away no trust, and a file that cannot be read is no error.
func (o *options) useClientVariables(env []string) {
	o.roots, _, _ = pemfile.Authorities(variable(env, "WITANCTL_CA_FILE"))
	o.cert, _ = pemfile.KeyPair(variable(env, "WITANCTL_CERT_FILE"), variable(env, "WITANCTL_KEY_FILE"))
	o.systemRoots = o.roots != nil
}

// explain adds the certificate to an error of TLS, and what to do if ours was rejected.
func (o *options) explain(err error) error {
	err = tlserror.AtClient(err, o.own)
	if tlserror.IsOutOfDate(err) {
		return fmt.Errorf("%w; renew that certificate, or correct the clock of this machine or of the server", err)
	}
	if rejection, ok := errors.AsType[*tlserror.RefusedError](err); ok && rejection.Remote {
		return fmt.Errorf("%w; set --cert-file and --key-file, or give the member --client-cert-file or an http URL in --listen-metrics-urls", rejection)
	}
	return err
}

// useLocalTLS takes the TLS options that no flag has set from the local member's settings. It
// expects a name taken from that member's certificate, which is rarely valid for the loopback
// address.
func (o *options) useLocalTLS(c *config.Config) (err error) {
	if o.caFile == "" || c.TLS.Client.CertAuth { // otherwise the caller need not be able to read the key
		o.clusterKey = cmp.Or(o.clusterKey, c.ClusterKey)
	}
	side := c.TLS.Client
	if side.SelfSigned() {
		side.CertFile = filepath.Join(c.SelfSignedDir("client"), tlsconn.AutoCertFile)
		side.KeyFile = filepath.Join(c.SelfSignedDir("client"), tlsconn.AutoKeyFile)
	}
	if o.certFile == "" && side.CAFile != "" {
		o.certFile, o.keyFile = cmp.Or(side.ClientCertFile, side.CertFile), cmp.Or(side.ClientKeyFile, side.KeyFile)
	}
	if o.caFile != "" || side.CertFile == "" {
		return nil
	}
	if o.roots, _, err = pemfile.Authorities(side.CertFile); err != nil {
		return fmt.Errorf("the certificate of the local member: %s: %w", side.CertFile, err)
	}
	if own := o.roots[0]; len(own.DNSNames) > 0 {
		o.serverName = strings.Replace(own.DNSNames[0], "*", "any", 1)
	} else if len(own.IPAddresses) > 0 {
		o.serverName = own.IPAddresses[0].String()
	}
	// The member shows its former certificate while it has not taken the one in the file.
	if cas, _, err := pemfile.Authorities(side.CAFile); err == nil {
		o.roots = append(o.roots, cas...)
	}
	return nil
}
