package config

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster"
)

// maxAutoYears is the longest validity of a self-signed certificate.
const maxAutoYears = 100

// tolerate changes the settings that etcd starts with and that Validate would reject, and returns a
// warning for each. It runs before derive.
func (p *parser) tolerate(c *Config) (warnings []string) {
	replace := func(name string, unusable bool, instead string) {
		if unusable {
			value := p.set.Lookup(name).Value
			warnings = append(warnings, fmt.Sprintf("--%s: %q has no effect; %s is used", name, value, instead))
			_ = value.Set(instead) // a default or a bound
		}
	}
	for _, f := range []struct {
		name     string
		unusable bool
	}{
		{"snapshot-count", c.SnapshotCount == 0},
		{"initial-cluster-token", c.Token == ""},
		{"max-txn-ops", c.V3.MaxTxnOps == 0},
		{"watch-progress-notify-interval", c.V3.WatchProgress < 0},
		{"warning-unary-request-duration", c.GRPC.SlowCall < 0},
		{"proxy", slices.Contains([]string{"false", "no"}, strings.ToLower(c.Proxy))}, // what programs that rewrite YAML make of off
		{"proxy-refresh-interval", c.ProxyRefresh == 0},
		{"bcrypt-cost", c.BcryptCost < 4 || c.BcryptCost > 31},
		{"self-signed-cert-validity", c.TLS.AutoYears == 0},
		{"log-level", c.LogLevel == ""},
	} {
		replace(f.name, f.unusable, p.set.Lookup(f.name).DefValue)
	}
	replace("self-signed-cert-validity", c.TLS.AutoYears > maxAutoYears, fmt.Sprint(maxAutoYears))
	if c.LogLevel = strings.ToLower(c.LogLevel); c.LogLevel == "warning" {
		c.LogLevel = "warn"
	}
	return slices.Concat(warnings, c.dropLegacyVariables(), p.dropForeignVariables(c))
}

// dropLegacyVariables clears a legacy setting that comes from a variable such as ETCD_PEERS, if the setting that has
// replaced it is given too. etcd 3 does not know such a variable, so it is probably meant for a client.
func (c *Config) dropLegacyVariables() (warnings []string) {
	l := &c.Legacy
	for _, f := range []struct {
		name, instead string
		value         *string
	}{
		{"bind-addr", "listen-client-urls", &l.BindAddr}, {"peer-bind-addr", "listen-peer-urls", &l.PeerBindAddr},
		{"peers", "initial-cluster", &l.Peers}, {"peers-file", "initial-cluster", &l.PeersFile},
	} {
		if variable := c.sources[f.name]; strings.HasPrefix(variable, "ETCD_") && c.IsSet(f.instead) {
			*f.value = ""
			warnings = append(warnings, fmt.Sprintf("environment variable %s has no effect, because --%s is set", variable, f.instead))
		}
	}
	return warnings
}

// tolerateBootstrap is like tolerate for the ways to find the first members. It runs after derive.
func (c *Config) tolerateBootstrap() (warnings []string) {
	if (c.Discovery != "" || c.DiscoverySRV != "") && c.isFromFile("initial-cluster") && c.InitialCluster.String() == "default=http://localhost:2380" {
		c.InitialCluster = nil // etcd cannot tell this line of a file from its default
	}
	if own := c.ownPeerURL(); own != "" {
		c.AdvertisePeer, c.sources["initial-advertise-peer-urls"] = List{own}, c.sources["initial-cluster"]+", initial-cluster"
	}
	if c.lacksAdvertiseClient() && c.mayLackAdvertiseClient() && c.Proxy == "off" && !slices.Contains(c.ListenClient, c.AdvertiseClient.String()) {
		warnings = append(warnings, fmt.Sprintf("--advertise-client-urls is not set, so clients are told %s; set it to where they reach this member", &c.AdvertiseClient))
	}
	if l := &c.Legacy; len(l.DiscoveryEndpoints) > 0 || l.DiscoveryToken != "" {
		if hasData, _ := cluster.HasData(c.DataDir); hasData || c.IsSet("initial-cluster") { // ValidateStart reports the error
			l.DiscoveryEndpoints, l.DiscoveryToken = nil, ""
			warnings = append(warnings, "--discovery-endpoints and --discovery-token have no effect: the members are known from --data-dir or --initial-cluster")
		}
	}
	return warnings
}

// ownPeerURL returns this member's entry of --initial-cluster if it is to be advertised, or "". A
// member of etcd that listens on 0.0.0.0 and is not told what to advertise takes that port at the
// machine's address, so such a list can be all that names the address.
func (c *Config) ownPeerURL() string {
	peers, _ := c.parsePeers() // Validate reports the error
	i := slices.IndexFunc(peers, func(p cluster.Peer) bool { return p.Name == c.Name })
	if c.IsSet("initial-advertise-peer-urls") || i < 0 || len(peers[i].URLs) != 1 || len(c.ListenPeer) == 0 || isLoopback(peers[i].URLs[0]) {
		return ""
	}
	own, err := url.Parse(peers[i].URLs[0])
	if err != nil || c.ListenPeer[0] != "http://0.0.0.0:"+own.Port() {
		return ""
	}
	return peers[i].URLs[0]
}

func (c *Config) lacksAdvertiseClient() bool {
	return c.IsSet("listen-client-urls") && !c.IsSet("advertise-client-urls")
}

// mayLackAdvertiseClient reports whether etcd starts without --advertise-client-urls: it checks only
// flags and variables, and not those of a member that may become a gateway.
func (c *Config) mayLackAdvertiseClient() bool {
	return c.isFromFile("listen-client-urls") || c.Discovery != "" && c.DiscoveryFallback == "proxy"
}

// tolerateGatewayTLS drops a gateway's CA for peers beside --peer-auto-tls, as etcd does, because no CA has signed the
// certificates of such members. It runs after derive. A member refuses those settings; see unenforcedTLS.
func (c *Config) tolerateGatewayTLS() (warnings []string) {
	peer := c.TLS.Peer()
	if !peer.SelfSigned() || peer.CAFile == "" || !c.IsGateway() {
		return nil
	}
	peer.CAFile = ""
	return []string{"--peer-trusted-ca-file has no effect with --peer-auto-tls, so peers are not verified; set --peer-cert-file and --peer-key-file instead"}
}
