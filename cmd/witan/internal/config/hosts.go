package config

import (
	"slices"

	"github.com/witan-kv/witan/internal/util/hostcheck"
)

// HostRules returns the names that plain HTTP requests may have in their Host header.
func (c *Config) HostRules() hostcheck.Rules {
	urls := slices.Concat(c.ListenClient, c.AdvertiseClient, c.ListenMetrics, c.ListenPeer, c.AdvertisePeer)
	return hostcheck.Rules{Listed: c.HostWhitelist, Own: unique(slices.Concat(hostcheck.HostsOf(urls), c.TLSSAN))}
}
