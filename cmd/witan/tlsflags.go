package main

import (
	"cmp"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
)

// tlsFlags are the settings of docs/security.md.
type tlsFlags struct {
	Client, Peer tlsSide

	MinVersion   string     `flag:"tls-min-version" validate:"omitempty,oneof=TLS1.2 TLS1.3"`
	MaxVersion   string     `flag:"tls-max-version" validate:"omitempty,oneof=TLS1.2 TLS1.3"`
	CipherSuites stringList `flag:"cipher-suites"`
	AutoYears    uint       `flag:"self-signed-cert-validity" validate:"min=1,max=100"`
	PeerInsecure bool       `flag:"peer-insecure"`
}

// tlsSide are the settings that exist for clients and for peers.
type tlsSide struct {
	CertFile, KeyFile             string
	ClientCertFile, ClientKeyFile string
	CAFile, CRLFile               string
	OlderCAFile                   string // --ca-file of etcd 2: CAFile and CertAuth in one
	CertAuth, Auto                bool
	AllowedCNs, AllowedHosts      stringList
	SkipAddressCheck              bool
}

func (t *flagTable) defineTLS(f *tlsFlags) {
	c, p := &f.Client, &f.Peer
	t.section("TLS for clients", fromEtcd, func(s *flag.FlagSet) {
		c.define(s, "")
		s.BoolVar(&c.CertAuth, "client-cert-auth", c.CertAuth, "require a certificate; its common name is the user")
		s.StringVar(&c.CRLFile, "client-crl-file", c.CRLFile, "list of revoked certificates")
		s.Var(&c.AllowedHosts, "client-cert-allowed-hostname", "admit only certificates for one of these hosts")
	})
	t.section("TLS for peers", fromEtcd, func(s *flag.FlagSet) {
		p.define(s, "peer-")
		s.BoolVar(&p.CertAuth, "peer-client-cert-auth", p.CertAuth, "require a certificate")
		s.StringVar(&p.CRLFile, "peer-crl-file", p.CRLFile, "list of revoked certificates")
		s.Var(&p.AllowedHosts, "peer-cert-allowed-hostname", "admit only certificates for one of these hosts")
		s.Var(&p.AllowedCNs, "peer-cert-allowed-cn", "admit only certificates with one of these common names")
		s.BoolVar(&p.SkipAddressCheck, skipSANFlag, p.SkipAddressCheck, "admit a peer from an address that its certificate lacks")
	})
	t.section("TLS for peers", ours, func(s *flag.FlagSet) {
		s.BoolVar(&f.PeerInsecure, "peer-insecure", f.PeerInsecure, "the network protects the peer port: do not warn of it")
	})
	t.section("TLS for both", fromEtcd, func(s *flag.FlagSet) {
		s.StringVar(&f.MinVersion, "tls-min-version", f.MinVersion, "TLS1.2 or TLS1.3")
		s.StringVar(&f.MaxVersion, "tls-max-version", f.MaxVersion, "TLS1.2 or TLS1.3 (default the newest)")
		s.Var(&f.CipherSuites, "cipher-suites", "cipher suites of TLS 1.2, by their IANA names")
		s.UintVar(&f.AutoYears, "self-signed-cert-validity", f.AutoYears, "years that a self-signed certificate lasts")
	})
	t.older("ca-file", func(s *flag.FlagSet) { s.StringVar(&c.OlderCAFile, "ca-file", c.OlderCAFile, "") })
	t.older("peer-ca-file", func(s *flag.FlagSet) { s.StringVar(&p.OlderCAFile, "peer-ca-file", p.OlderCAFile, "") })
	t.older("experimental-"+skipSANFlag, func(s *flag.FlagSet) {
		s.BoolVar(&p.SkipAddressCheck, "experimental-"+skipSANFlag, p.SkipAddressCheck, "")
	})
}

const skipSANFlag = "peer-skip-client-san-verification"

// define registers the flags whose names differ by the prefix only.
func (d *tlsSide) define(s *flag.FlagSet, prefix string) {
	s.StringVar(&d.CertFile, prefix+"cert-file", d.CertFile, "certificate for https URLs, in PEM")
	s.StringVar(&d.KeyFile, prefix+"key-file", d.KeyFile, "key of --"+prefix+"cert-file")
	s.StringVar(&d.ClientCertFile, prefix+"client-cert-file", d.ClientCertFile, "another certificate for outgoing connections")
	s.StringVar(&d.ClientKeyFile, prefix+"client-key-file", d.ClientKeyFile, "key of --"+prefix+"client-cert-file")
	s.StringVar(&d.CAFile, prefix+"trusted-ca-file", d.CAFile, "CAs; whoever connects needs a certificate from one")
	s.BoolVar(&d.Auto, prefix+"auto-tls", d.Auto, "make and renew a self-signed certificate")
}

func (d *tlsSide) applyOlder() {
	d.CAFile = cmp.Or(d.CAFile, d.OlderCAFile)
	d.CertAuth = d.CertAuth || d.OlderCAFile != ""
}

// selfSigned reports whether a certificate is to be made. Files win, as in etcd.
func (d *tlsSide) selfSigned() bool { return d.Auto && d.CertFile == "" }

func (d *tlsSide) isSet() bool {
	return d.Auto || d.CertAuth || cmp.Or(d.CertFile, d.ClientCertFile, d.CAFile, d.CRLFile) != ""
}

// faults checks one side, which listens on urls.
func (d *tlsSide) faults(prefix string, urls []string) []error {
	var errs []error
	fault := func(wrong bool, text string) {
		if wrong {
			errs = append(errs, errors.New(strings.ReplaceAll(text, "--", "--"+prefix)))
		}
	}
	fault((d.CertFile == "") != (d.KeyFile == ""), "--cert-file and --key-file belong together; set both")
	fault((d.ClientCertFile == "") != (d.ClientKeyFile == ""), "--client-cert-file and --client-key-file belong together; set both")
	if hasHTTPS(urls) {
		fault(d.CertFile == "" && !d.Auto, "listening on https needs a certificate; set --cert-file and --key-file, or --auto-tls")
		fault(d.CAFile == "" && (d.CertAuth || d.CRLFile != "" || len(d.AllowedCNs)+len(d.AllowedHosts) > 0),
			"--client-cert-auth, allowed names and revocation lists need a CA to verify certificates with; set --trusted-ca-file")
	}
	return errs
}

// tlsFaults reports the TLS settings that cannot work. It reads no file.
func (c *config) tlsFaults() []error {
	f := &c.TLS
	errs := append(f.Client.faults("", slices.Concat(c.ListenClient, c.ListenMetrics)), f.Peer.faults("peer-", c.ListenPeer)...)
	if f.Peer.selfSigned() && f.Peer.CAFile != "" {
		errs = append(errs, errors.New("--peer-auto-tls makes a certificate that --peer-trusted-ca-file refuses; set --peer-cert-file, or leave out the CA"))
	}
	if f.MinVersion == "TLS1.3" && f.MaxVersion == "TLS1.2" {
		errs = append(errs, errors.New("--tls-min-version is above --tls-max-version"))
	}
	if f.MinVersion == "TLS1.3" && len(f.CipherSuites) > 0 {
		errs = append(errs, errors.New("--cipher-suites: those of TLS 1.3 cannot be chosen; leave it out, or allow TLS1.2"))
	}
	if _, err := parseCipherSuites(f.CipherSuites); err != nil {
		errs = append(errs, err)
	}
	return errs
}

// tlsDoubts returns the TLS settings that protect less than they seem to.
func (c *config) tlsDoubts() []string {
	var doubts []string
	if c.TLS.Client.isSet() && c.Proxy == "off" && !hasHTTPS(c.ListenClient) && !hasHTTPS(c.ListenMetrics) {
		doubts = append(doubts, "--listen-client-urls has no https URL, so the TLS settings for clients protect nothing")
	}
	if c.TLS.Peer.isSet() && c.Proxy == "off" && !hasHTTPS(c.ListenPeer) {
		doubts = append(doubts, "--listen-peer-urls has no https URL, so the TLS settings for peers do not protect this member's port")
	}
	for _, u := range c.ListenClient {
		if c.TLS.Client.CAFile != "" && hasHTTPS(c.ListenClient) && !isHTTPS(u) && !isLoopback(u) {
			doubts = append(doubts, "--listen-client-urls: "+u+" admits clients without a certificate")
		}
	}
	for _, weak := range tls.InsecureCipherSuites() {
		if slices.Contains(c.TLS.CipherSuites, weak.Name) {
			doubts = append(doubts, "--cipher-suites: "+weak.Name+" has known weaknesses")
		}
	}
	return doubts
}

// openPeerURLs returns the peer URLs at which other machines need no certificate.
func (c *config) openPeerURLs() []string {
	return slices.DeleteFunc(slices.Clone(c.ListenPeer), func(u string) bool {
		return isLoopback(u) || isHTTPS(u) && c.TLS.Peer.CAFile != ""
	})
}

func parseCipherSuites(names []string) ([]uint16, error) {
	known := slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites())
	var ids []uint16
	for _, name := range names {
		if strings.HasSuffix(name, "_POLY1305") { // an older spelling that etcd takes
			name += "_SHA256"
		}
		i := slices.IndexFunc(known, func(s *tls.CipherSuite) bool { return s.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("--cipher-suites: %q is not known; write names such as TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", name)
		}
		ids = append(ids, known[i].ID)
	}
	return ids, nil
}

func isHTTPS(raw string) bool     { return strings.HasPrefix(strings.ToLower(raw), "https:") }
func hasHTTPS(urls []string) bool { return slices.ContainsFunc(urls, isHTTPS) }

// isLoopback reports whether only this machine can reach a URL.
func isLoopback(raw string) bool {
	u, err := url.Parse(raw)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}
