package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A setting such as --client-cert-auth demands a certificate from whoever connects. etcd starts even if no listener
// can check that demand, and then serves everybody. witan refuses to start. A list with both http and https URLs is
// accepted, because that is how a running cluster moves to TLS.

// tlsPort describes the client side or the peer side for these checks.
type tlsPort struct {
	*TLSSide
	name        string // "client" or "peer"
	prefix      string // of its flags: "" or "peer-"
	hasHTTPS    bool   // some listener of this side serves https
	dialsWithCA bool   // an outgoing connection may verify its server with CAFile
}

// unenforcedTLS returns an error for each side on which a demand for certificates could apply to no listener.
func (c *Config) unenforcedTLS() error {
	if c.ClusterKey != "" {
		return nil // both sides then have https and a CA; see clusterKeyErrors
	}
	discoversByTLS := IsHTTPS(c.Discovery)
	client := tlsPort{
		TLSSide: &c.TLS.Client, name: "client",
		hasHTTPS:    hasHTTPS(c.ListenClient) || hasHTTPS(c.ListenMetrics),
		dialsWithCA: discoversByTLS && c.TLS.DialsAsClient(),
	}
	if c.IsGateway() { // it has no peer port, and uses the settings of both sides to reach the members
		if !client.hasHTTPS {
			return nil
		}
		return client.unenforced()
	}
	peer := tlsPort{
		TLSSide: c.TLS.Peer(), name: "peer", prefix: "peer-",
		hasHTTPS:    hasHTTPS(c.ListenPeer),
		dialsWithCA: c.Discovery != "" || c.DiscoverySRV != "" || c.namesPeerWithTLS(),
	}
	return errors.Join(client.unenforced(), peer.unenforced())
}

func (c *Config) namesPeerWithTLS() bool {
	urls := slices.Clone(c.AdvertisePeer)
	for _, p := range c.Peers {
		urls = append(urls, p.URLs...)
	}
	return hasHTTPS(urls)
}

// unenforced returns an error if the side has demands that none of its listeners checks.
func (p tlsPort) unenforced() error {
	selfSignedPeers := p.name == "peer" && p.SelfSigned()
	demands := p.conditions()
	caIsDemand := selfSignedPeers || !p.dialsWithCA
	if caIsDemand && p.CAFile != p.LegacyCAFile {
		demands = append(demands, "--"+p.prefix+"trusted-ca-file")
	}
	var cause, cure string
	switch {
	case len(demands) == 0:
		return nil
	case !p.hasHTTPS:
		cause = "--listen-" + p.name + "-urls has no https URL"
		cure = "listen on https"
	case selfSignedPeers:
		cause = "no CA signs the certificates of --peer-auto-tls"
		cure = "set --peer-cert-file, --peer-key-file and --peer-trusted-ca-file instead"
	case p.CAFile == "":
		cause = "there is no CA to verify certificates with"
		cure = "set --" + p.prefix + "trusted-ca-file"
	default:
		return nil
	}
	settings := strings.Join(demands, " and ")
	return fmt.Errorf("%s cannot be enforced, because %s, so %ss would need no certificate; %s, or remove %[1]s", settings, cause, p.name, cure)
}

// conditions names the flags, apart from the CA, that put conditions on the certificates of those who connect.
func (p tlsPort) conditions() (flags []string) {
	add := func(isSet bool, flag string) {
		if isSet {
			flags = append(flags, "--"+flag)
		}
	}
	add(p.LegacyCAFile != "", p.prefix+"ca-file")
	add(p.CertAuth && p.LegacyCAFile == "", p.prefix+"client-cert-auth")
	add(len(p.AllowedCNs) > 0, p.name+"-cert-allowed-cn")
	add(len(p.AllowedHosts) > 0, p.name+"-cert-allowed-hostname")
	add(p.CRLFile != "", p.name+"-crl-file")
	return flags
}
