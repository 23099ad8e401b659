package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/clusterkey"
)

// CertUsers reports whether the common name of a client's certificate is a user. As in etcd, the CAs
// of --trusted-ca-file name users only with --client-cert-auth.
func (c *Config) CertUsers() bool {
	return c.TLS.Client.CertAuth || c.ClusterKey != "" && c.TLS.Client.CAFile == ""
}

// dropForeignVariables clears the settings of a keyed cluster that come from a script's own variables, such as
// WITAN_ADDRESS=http://localhost:2379. It clears only what would stop the start, and only if adding a key would
// not help: a member whose key was merely forgotten must not found an open cluster. It runs before derive.
func (p *parser) dropForeignVariables(c *Config) (warnings []string) {
	if c.ClusterKey != "" {
		return nil
	}
	plain := c.sources["listen-client-urls"] == fromFlag && !hasHTTPS(c.ListenClient) && !c.IsGateway()
	peersNeedKey := !c.IsSet("listen-peer-urls") && !c.IsSet("peer-bind-addr") && !c.TLS.Peer().IsSet()
	drop := func(name string, foreign bool) {
		if variable := c.sources[name]; foreign && strings.HasPrefix(variable, "WITAN_") && !c.isFromFile(name) {
			_ = p.set.Set(name, "") // all three take any text
			delete(c.sources, name)
			warnings = append(warnings, "environment variable "+variable+" has no effect: there is no cluster key, and its value is of no use as --"+name)
		}
	}
	drop("address", checkHost(unbracket(c.Address)) != nil || plain && peersNeedKey)
	drop("join", len(c.joinErrors()) == len(c.Join) || plain)
	drop("tls-san", c.Address == "")
	return warnings
}

// clusterKeyErrors reports the settings that need a cluster key, and those that would undo its protection.
func (c *Config) clusterKeyErrors() (errs []error) {
	failIf := func(wrong bool, text string) {
		if wrong {
			errs = append(errs, errors.New(text))
		}
	}
	peer := c.TLS.Peer()
	if c.ClusterKey == "" {
		failIf(c.Address != "" && !c.IsGateway() && !peer.IsSet() && hasHTTPS(c.ListenPeer),
			"--address ("+c.source("address")+") serves https; set --cluster-key to the file that witan init has written")
		needsKey := "--join (" + c.source("join") + ") needs --cluster-key"
		if c.source("join") == "WITAN_JOIN" {
			needsKey += "; if the variable is your script's own, unset it for witan"
		}
		failIf(len(c.Join) > 0 && !c.IsGateway(), needsKey)
		failIf(len(c.TLSSAN) > 0, "--tls-san needs --cluster-key")
		return errs
	}
	if c.IsGateway() {
		return []error{errors.New("--cluster-key is for members only; give a gateway --join and --peer-trusted-ca-file ca.crt, and see witan cert --help for its certificate")}
	}
	failIf(peer.Auto || cmp.Or(peer.CertFile, peer.ClientCertFile, peer.CAFile, peer.CRLFile) != "" || len(peer.AllowedCNs)+len(peer.AllowedHosts) > 0,
		"--cluster-key alone decides who is a peer; leave out --peer-auto-tls and the certificates, CAs, revocation lists and allowed names for peers")
	failIf(c.TLS.Client.Auto, "--cluster-key signs the certificates; leave out --auto-tls")
	failIf(c.Discovery != "" || c.DiscoverySRV != "", "with --cluster-key, members find each other by --join; leave out --discovery and --discovery-srv")
	type setting struct {
		name string
		urls List
	}
	failIf(c.Address == "" && (!c.IsSet("listen-peer-urls") || !c.IsSet("initial-advertise-peer-urls") || !c.IsSet("listen-client-urls") || !c.IsSet("advertise-client-urls")),
		"a member with a cluster key needs --address, the IP address or name by which other machines reach it; "+
			"if the member already has data, also set its present --name and --data-dir, because --address changes their defaults")
	for _, f := range []setting{{"listen-peer-urls", c.ListenPeer}, {"initial-advertise-peer-urls", c.AdvertisePeer}} {
		failIf(c.IsSet(f.name) && slices.ContainsFunc(f.urls, func(u string) bool { return !IsHTTPS(u) }),
			"--"+f.name+" ("+c.source(f.name)+") has a URL without TLS, where a peer would need no cluster key; write https, or leave the setting out")
	}
	for _, f := range []setting{{"listen-client-urls", c.ListenClient}, {"advertise-client-urls", c.AdvertiseClient}} {
		failIf(c.IsSet(f.name) && !hasHTTPS(f.urls), "--"+f.name+" ("+c.source(f.name)+") has no URL with TLS, which --cluster-key needs; write https, or leave the setting out")
	}
	return errs
}

// ReadClusterKey reads the file of --cluster-key.
func ReadClusterKey(path string) (*clusterkey.Key, error) {
	if path == "" {
		return nil, errors.New("no cluster key given; set --cluster-key FILE")
	}
	key, err := clusterkey.Read(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}
