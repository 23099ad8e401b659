package config

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// Peer returns the TLS settings for peers.
func (f *TLS) Peer() *TLSSide { return (*TLSSide)(&f.PeerFlags) }

// DialsAsClient reports whether a discovery service, and for a gateway the client ports of members,
// are reached with the settings for clients. Otherwise those for peers are used, as in etcd.
func (f *TLS) DialsAsClient() bool {
	return f.Client.ClientCertFile != "" || f.Client.CAFile != "" && f.Peer().CAFile == ""
}

// ClientTLS returns the TLS configuration of the client and metrics ports. c must be valid.
func (c *Config) ClientTLS(log zerolog.Logger) tlsconn.Config {
	cfg := c.tlsConfig(c.clientSide(c.IsGateway()), "client", slices.Concat(c.ListenClient, c.ListenMetrics), c.AdvertiseClient, log)
	cfg.HandshakeTimeout = c.Limits.HandshakeTimeout
	if c.IsGateway() { // it advertises nothing
		cfg.Hosts, cfg.Dials = nil, c.TLS.DialsAsClient()
	}
	return cfg
}

// clientSide returns the TLS settings for clients, or none if no connection would use them. etcd then
// starts even if their files are missing.
func (c *Config) clientSide(gateway bool) *TLSSide {
	if gateway || c.Discovery != "" || hasHTTPS(c.ListenClient) || hasHTTPS(c.ListenMetrics) {
		return &c.TLS.Client
	}
	return new(TLSSide)
}

// PeerTLS returns the TLS configuration of the peer port. c must be valid.
func (c *Config) PeerTLS(log zerolog.Logger) tlsconn.Config {
	cfg := c.tlsConfig(c.TLS.Peer(), "peer", c.ListenPeer, c.AdvertisePeer, log)
	cfg.Peers = true
	if c.IsGateway() {
		cfg.Listens = false
	}
	return cfg
}

// tlsConfig returns the settings of one side, "client" or "peer". c must be valid.
func (c *Config) tlsConfig(d *TLSSide, side string, listen, advertise []string, log zerolog.Logger) tlsconn.Config {
	versions := map[string]uint16{"TLS1.2": tls.VersionTLS12, "TLS1.3": tls.VersionTLS13}
	suites, _ := parseCipherSuites(c.TLS.CipherSuites)
	cfg := tlsconn.Config{
		CertFile: d.CertFile, KeyFile: d.KeyFile, ClientCertFile: d.ClientCertFile, ClientKeyFile: d.ClientKeyFile,
		CAFile: d.CAFile, CRLFile: d.CRLFile,
		AllowedCNs: d.AllowedCNs, AllowedHosts: d.AllowedHosts, SkipAddressCheck: d.SkipAddressCheck,
		MinVersion: versions[c.TLS.MinVersion], MaxVersion: versions[c.TLS.MaxVersion], CipherSuites: suites,
		Listens: hasHTTPS(listen), Hosts: hostsOf(slices.DeleteFunc(slices.Clone(advertise), func(u string) bool { return !IsHTTPS(u) })),
		Logger: log.With().Str("component", "tls").Str("side", side).Logger(),
	}
	if c.ClusterKey != "" {
		cfg.ClusterKey, cfg.RequireCert = c.ClusterKey, d.CertAuth
		cfg.AutoHosts = unique(slices.Concat(ownHosts(slices.Concat(listen, advertise)), strings.Fields(strings.TrimSuffix(c.Address, ".")), c.TLSSAN))
	} else if d.SelfSigned() {
		cfg.AutoDir = c.SelfSignedDir(side)
		cfg.AutoHosts = ownHosts(slices.Concat(listen, advertise))
		cfg.AutoValidity = time.Duration(c.TLS.AutoYears) * 365 * 24 * time.Hour
	}
	return cfg
}

// SelfSignedDir returns the directory of the self-signed certificate of a side, "client" or "peer".
func (c *Config) SelfSignedDir(side string) string {
	return filepath.Join(c.DataDir, cluster.CertificatesDir, side)
}

// ownHosts returns the names and addresses by which a process with these URLs is reached.
func ownHosts(urls []string) []string {
	return unique(append([]string{"localhost", "127.0.0.1", "::1"}, hostsOf(urls)...))
}

// hostsOf returns the hosts of urls as a certificate has them.
func hostsOf(urls []string) (hosts []string) {
	for _, raw := range urls {
		if u, err := url.Parse(raw); err == nil && u.Scheme != "unix" && unixsocket.Hostname(u) != "" && !isUnspecified(u.Hostname()) {
			host, _, _ := strings.Cut(unixsocket.Hostname(u), "%") // certificates have no zones
			hosts = append(hosts, strings.TrimSuffix(host, "."))
		}
	}
	return unique(hosts)
}

// applyLegacy translates --ca-file of etcd 2, which means CAFile and CertAuth together.
func (d *TLSSide) applyLegacy() {
	d.CAFile = cmp.Or(d.CAFile, d.LegacyCAFile)
	d.CertAuth = d.CertAuth || d.LegacyCAFile != ""
}

// SelfSigned reports whether to generate a certificate. As in etcd, a certificate file wins over
// Auto.
func (d *TLSSide) SelfSigned() bool { return d.Auto && d.CertFile == "" }

// IsSet reports whether TLS is configured for this side.
func (d *TLSSide) IsSet() bool {
	return d.Auto || d.CertAuth || cmp.Or(d.CertFile, d.ClientCertFile, d.CAFile, d.CRLFile) != ""
}

// check returns the errors of a side that listens on urls. prefix is "" or "peer-".
func (d *TLSSide) check(prefix string, urls []string, hasClusterKey bool) []error {
	var errs []error
	failIf := func(wrong bool, text string) {
		if wrong {
			errs = append(errs, errors.New(strings.ReplaceAll(text, "--", "--"+prefix)))
		}
	}
	failIf((d.CertFile == "") != (d.KeyFile == ""), "--cert-file and --key-file belong together; set both")
	failIf((d.ClientCertFile == "") != (d.ClientKeyFile == ""), "--client-cert-file and --client-key-file belong together; set both")
	if hasHTTPS(urls) && !hasClusterKey {
		failIf(d.CertFile == "" && !d.Auto, "listening on https needs a certificate; set --cert-file and --key-file, or --auto-tls")
	}
	return errs
}

// tlsErrors reports the TLS settings that cannot work. It reads no file.
func (c *Config) tlsErrors() []error {
	f, hasKey := &c.TLS, c.ClusterKey != ""
	errs := append(c.clientSide(c.Proxy != "off").check("", slices.Concat(c.ListenClient, c.ListenMetrics), hasKey), f.Peer().check("peer-", c.ListenPeer, hasKey)...)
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

// tlsWarnings warns of TLS settings that protect less than they seem to.
func (c *Config) tlsWarnings() []string {
	var warnings []string
	if c.TLS.Client.IsSet() && c.Proxy == "off" && !hasHTTPS(c.ListenClient) && !hasHTTPS(c.ListenMetrics) {
		warnings = append(warnings, "--listen-client-urls has no https URL, so the TLS settings for clients protect nothing")
	}
	if c.TLS.Peer().IsSet() && c.Proxy == "off" && !hasHTTPS(c.ListenPeer) {
		warnings = append(warnings, "--listen-peer-urls has no https URL, so the TLS settings for peers do not protect this member's port")
	}
	for _, u := range c.ListenClient {
		if c.TLS.Client.CAFile != "" && hasHTTPS(c.ListenClient) && !IsHTTPS(u) && !isLoopback(u) {
			warnings = append(warnings, "--listen-client-urls: "+u+" admits clients without a certificate")
		} else if c.ClusterKey != "" && !IsHTTPS(u) && !isLoopback(u) {
			warnings = append(warnings, "--listen-client-urls: "+u+" takes passwords without encryption")
		}
	}
	for _, weak := range tls.InsecureCipherSuites() {
		if slices.Contains(c.TLS.CipherSuites, weak.Name) {
			warnings = append(warnings, "--cipher-suites: "+weak.Name+" has known weaknesses")
		}
	}
	return warnings
}

// UnprotectedPeerURLs returns the peer URLs at which other machines need no certificate.
func (c *Config) UnprotectedPeerURLs() []string {
	return slices.DeleteFunc(slices.Clone(c.ListenPeer), func(u string) bool {
		return isLoopback(u) || IsHTTPS(u) && cmp.Or(c.TLS.Peer().CAFile, c.ClusterKey) != ""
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
