package tlsconn

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"slices"
	"strings"
)

func (c *Config) restrictsNames() bool { return len(c.AllowedCNs)+len(c.AllowedHosts) > 0 }

// checkName refuses a certificate that has none of the allowed names.
func (c *Config) checkName(cert *x509.Certificate) error {
	if !c.restrictsNames() || slices.Contains(c.AllowedCNs, cert.Subject.CommonName) || coversAny(cert, c.AllowedHosts) {
		return nil
	}
	return fmt.Errorf("the certificate of %q has none of the allowed names %q", cert.Subject.CommonName, slices.Concat(c.AllowedCNs, c.AllowedHosts))
}

// checkPeer tells the certificate of a member from that of a client, for
// clusters in which one CA signs both and no allowed names are set.
func (c *Config) checkPeer(ctx context.Context, cert *x509.Certificate, remote net.Addr) error {
	name := cert.Subject.CommonName
	switch {
	case c.ClientCertFile == "" && !canServe(cert):
		return fmt.Errorf("the certificate of %q is for clients only; a peer needs serverAuth too, or a name in --peer-cert-allowed-cn", name)
	case len(cert.IPAddresses)+len(cert.DNSNames) == 0:
		return fmt.Errorf("the certificate of %q names no host; a peer needs a subject alternative name, or a name in --peer-cert-allowed-cn", name)
	}
	if tcp, ok := remote.(*net.TCPAddr); c.SkipAddressCheck || ok && coversAddress(ctx, cert, tcp.IP) {
		return nil
	}
	return fmt.Errorf("the certificate of %q is for %v %v, not for the address of the connection; "+
		"add that address, or set --peer-cert-allowed-cn or --peer-skip-client-san-verification", name, cert.DNSNames, cert.IPAddresses)
}

// coversAddress reports whether the certificate has ip, or a name that resolves to it.
func coversAddress(ctx context.Context, cert *x509.Certificate, ip net.IP) bool {
	if slices.ContainsFunc(cert.IPAddresses, ip.Equal) {
		return true
	}
	// A name that cannot be looked up does not match.
	return slices.ContainsFunc(cert.DNSNames, func(name string) bool {
		if strings.HasPrefix(name, "*.") {
			names, _ := net.DefaultResolver.LookupAddr(ctx, ip.String())
			return coversAny(cert, names)
		}
		ips, _ := net.DefaultResolver.LookupIP(ctx, "ip", name)
		return slices.ContainsFunc(ips, ip.Equal)
	})
}

func coversAny(cert *x509.Certificate, hosts []string) bool {
	return slices.ContainsFunc(hosts, func(host string) bool { return cert.VerifyHostname(host) == nil })
}

// canServe reports whether a server may use the certificate.
func canServe(cert *x509.Certificate) bool {
	return len(cert.ExtKeyUsage) == 0 || slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth) ||
		slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny)
}
