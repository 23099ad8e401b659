package cluster

import (
	"strings"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/internal/buildinfo"
)

// Versions is the body of /version on the client port and on the peer port (docs/internals/v2-contract.md §4.4).
type Versions struct {
	Server  string `json:"etcdserver"`
	Cluster string `json:"etcdcluster"`
	Storage string `json:"storage,omitempty"` // from etcd 3.6 on
}

// VersionsOf returns the Versions for a server version. The other two have patch level 0.
func VersionsOf(server string) Versions {
	v := Versions{Server: server, Cluster: server}
	if strings.Count(server, ".") >= 2 {
		v.Cluster = buildinfo.Series(server) + ".0"
	}
	if buildinfo.AtLeast(server, 3, 6) {
		v.Storage = v.Cluster
	}
	return v
}

// EtcdVersion returns the version for /version: Config.Version, or else the cluster's. That is 3.7 for a
// new cluster. It is 2.3.8 for one whose members or data began without the v3 API, because programs
// that choose their API by the version have their keys in v2 there.
func (n *Node) EtcdVersion() string { return n.cfg.etcdVersion(n.members.State) }

func (c *Config) etcdVersion(table *membership.State) string {
	switch {
	case c.Version != "":
		return c.Version
	case table.ClaimsV3():
		return buildinfo.V3
	}
	return buildinfo.V2
}

// peerVersions returns the Versions for the peer port, which responds before the member has read its table.
func (c *Config) peerVersions(caughtUp bool, table *membership.State) any {
	if c.Version == "" && !caughtUp {
		return Versions{Server: buildinfo.V3, Cluster: "not_decided"} // as in etcd
	}
	return VersionsOf(c.etcdVersion(table))
}
