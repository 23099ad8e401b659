package cluster

import (
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

// warnOfIgnoredFlags logs the settings that the identity overrides. Those that the member table
// overrides are left to package healthlog, because the table is known only later.
func (n *Node) warnOfIgnoredFlags() {
	if n.cfg.Groups != n.id.Groups {
		n.log.Warn().Int("asked", n.cfg.Groups).Int("groups", n.id.Groups).Msg("the number of groups is fixed when a cluster is made")
	}
	// The default token says nothing, and the ids of a restored cluster do not follow from the token.
	given := n.cfg.Token != DefaultConfig().Token && n.cfg.Token != "" && n.id.Lineage == ""
	if f := n.id.Members[0]; given && membership.MemberID(f.PeerURLs, n.cfg.Token) != f.ID {
		n.log.Warn().Str("dir", n.cfg.DataDir).Msg("--initial-cluster-token is ignored: the cluster was founded with another token")
	}
}

// warnIfRenamed logs a change of the member's name before it is published. The flag wins here, and
// the usual cause is another member's data directory.
func (n *Node) warnIfRenamed() {
	if self, _ := n.meta.Record(n.id.MemberID); self.Started() && self.Name != n.cfg.Name {
		n.log.Warn().Str("stored", self.Name).Str("name", n.cfg.Name).Str("dir", n.cfg.DataDir).
			Msg("the data directory belongs to a member of another name, which is renamed")
	}
}

// memberFlags returns the settings that the member table overrides.
func (c *Config) memberFlags() healthlog.Flags {
	f := healthlog.Flags{PeerURLs: c.AdvertisePeerURLs, ListenPeerURLs: c.ListenPeerURLs}
	for _, p := range c.InitialCluster {
		if p.Name != c.Name {
			f.Others = append(f.Others, peer.Member{Name: p.Name, PeerURLs: p.URLs})
		}
	}
	return f
}
