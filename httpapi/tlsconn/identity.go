package tlsconn

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/util/tlserror"
)

func (c *Config) restrictsNames() bool { return len(c.AllowedCNs)+len(c.AllowedHosts) > 0 }

// checkName rejects a certificate that has none of the allowed names.
func (c *Config) checkName(cert *x509.Certificate) error {
	if !c.restrictsNames() || slices.Contains(c.AllowedCNs, cert.Subject.CommonName) || coversAny(cert, c.AllowedHosts) {
		return nil
	}
	return fmt.Errorf("the certificate has none of the allowed names %q", slices.Concat(c.AllowedCNs, c.AllowedHosts))
}

// checkPeer tells the certificate of a member from that of a client, for
// clusters in which one CA signs both and no allowed names are set.
func (c *Config) checkPeer(ctx context.Context, cert *x509.Certificate, remote net.Addr) error {
	if err := c.checkPeerKind(cert); err != nil {
		return err
	}
	if remote.Network() == "unix" {
		return nil // the peer has no address that its certificate could name
	}
	if tcp, ok := remote.(*net.TCPAddr); c.SkipAddressCheck || ok && coversAddress(ctx, cert, tcp.IP) {
		return nil
	}
	return fmt.Errorf("the certificate is not for the address of the connection, but for %q; "+
		"add that address, or set --peer-cert-allowed-cn or --peer-skip-client-san-verification", hostsOf(cert))
}

// checkPeerKind is the part of checkPeer that needs no connection.
func (c *Config) checkPeerKind(cert *x509.Certificate) error {
	switch {
	case !c.Peers || c.restrictsNames():
	case c.ClientCertFile == "" && !tlserror.Permits(cert, x509.ExtKeyUsageServerAuth):
		return errors.New("the certificate is for clients only; a peer needs serverAuth too, or a name in --peer-cert-allowed-cn")
	case len(hostsOf(cert)) == 0:
		return errors.New("the certificate names no host; a peer needs a subject alternative name, or a name in --peer-cert-allowed-cn")
	}
	return nil
}

func hostsOf(cert *x509.Certificate) []string {
	hosts := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// coversAddress reports whether the certificate has ip, or a name that resolves to it.
func coversAddress(ctx context.Context, cert *x509.Certificate, ip net.IP) bool {
	if slices.ContainsFunc(cert.IPAddresses, ip.Equal) {
		return true
	}
	return peerMatches.find(ctx, cert.DNSNames, ip, func(ctx context.Context, name string) (bool, error) {
		if strings.HasPrefix(name, "*.") {
			names, err := net.DefaultResolver.LookupAddr(ctx, ip.String())
			return coversAny(cert, names), err
		}
		ips, err := net.DefaultResolver.LookupIP(ctx, "ip", name)
		return slices.ContainsFunc(ips, ip.Equal), err
	})
}

func coversAny(cert *x509.Certificate, hosts []string) bool {
	return slices.ContainsFunc(hosts, func(host string) bool { return cert.VerifyHostname(host) == nil })
}
