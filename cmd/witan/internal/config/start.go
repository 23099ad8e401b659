package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cmd/witan/internal/location"
)

// ValidateStart reports the errors that depend on files or concern only a server, and sets Recipients. Call it after
// Validate. A member that has data ignores the flags for a first start (docs/internals/v2-contract.md §5.3).
func (c *Config) ValidateStart() error {
	if info, err := os.Stat(c.DataDir); err == nil && !info.IsDir() {
		return fmt.Errorf("--data-dir: %s is not a directory", c.DataDir)
	}
	hasData, err := cluster.HasData(c.DataDir)
	if err != nil {
		return fmt.Errorf("--data-dir: %w", err)
	}
	errs := []error{c.checkContinuous(), c.readRecipients(), c.unprotected, c.unenforcedTLS()}
	if !c.PrintConfig { // which may run on another machine
		errs = append(errs, c.CheckOwnAddress())
	}
	// An empty member beside etcd's data would look like an upgrade that lost all keys. A gateway has none to lose.
	if err := RejectEtcdData(c.DataDir); err != nil && !c.isGatewayBesideUnreadableFolder() {
		errs = append(errs, fmt.Errorf("--data-dir: %w", err))
	}
	if c.IsGateway() && !hasData {
		return errors.Join(errs...)
	}
	if c.lacksAdvertiseClient() && !c.mayLackAdvertiseClient() {
		errs = append(errs, errors.New("--advertise-client-urls is required when --listen-client-urls is set: "+
			"clients must be told how to reach this member"))
	}
	if hasData {
		return errors.Join(append(errs, c.checkMemberDir())...)
	}
	if c.Discovery == "" && c.DiscoverySRV == "" {
		errs = append(errs, c.initialClusterErrors()...)
		if c.ClusterKey == "" && c.ClusterState == string(cluster.JoinNew) { // a new cluster begins without authentication
			errs = append(errs, c.ErrIfNoAuth())
		}
	} else {
		errs = append(errs, c.discoveryURLErrors()...)
	}
	return errors.Join(errs...)
}

func (c *Config) isGatewayBesideUnreadableFolder() bool {
	path, readable := location.EtcdData(c.DataDir)
	return c.IsGateway() && path != "" && !readable
}

// checkMemberDir returns an error if a directory with a member's data is also used for a gateway.
func (c *Config) checkMemberDir() error {
	switch {
	case c.hasProxyData():
		return fmt.Errorf("--data-dir: %s holds both a member and a gateway (proxy/); move proxy/ aside to run the member, or choose another --data-dir for the gateway", c.DataDir)
	case c.Proxy != "off":
		return fmt.Errorf("--proxy=%s: %s holds a member, and a gateway has no data; choose another --data-dir or leave out --proxy", c.Proxy, c.DataDir)
	}
	return nil
}

// IsGateway reports whether to start as a gateway: --proxy is set, or a gateway has used the data
// directory before (docs/internals/v2-contract.md §5.3).
func (c *Config) IsGateway() bool { return c.Proxy != "off" || c.hasProxyData() }

func (c *Config) hasProxyData() bool {
	_, err := os.Stat(filepath.Join(c.DataDir, "proxy"))
	return err == nil
}

// initialClusterErrors checks the URLs of --initial-cluster, and that it lists this member.
func (c *Config) initialClusterErrors() []error {
	all, errs := peerURLs(c.Peers, c.peerURLUse())
	var own []string
	for _, p := range c.Peers {
		if p.Name == c.Name {
			own = p.URLs
		}
	}
	if u := firstDuplicate(all); u != "" {
		errs = append(errs, fmt.Errorf("--initial-cluster: duplicate URL %s; every member needs its own", u))
	}
	switch {
	case len(errs) > 0 || len(c.Peers) == 0:
	case own == nil:
		errs = append(errs, fmt.Errorf("couldn't find local name %q in the initial cluster configuration; "+
			"add %s to --initial-cluster or change --name", c.Name, c.ownEntries()))
	case !cluster.SameURLs(own, c.AdvertisePeer):
		errs = append(errs, fmt.Errorf("--initial-cluster must include %s given --initial-advertise-peer-urls=%s",
			c.ownEntries(), c.AdvertisePeer.String()))
	}
	return errs
}

// ownEntries returns the entries that --initial-cluster must have for this member.
func (c *Config) ownEntries() string {
	entries := make([]string, len(c.AdvertisePeer))
	for i, u := range c.AdvertisePeer {
		entries[i] = c.Name + "=" + u
	}
	return strings.Join(entries, ",")
}
