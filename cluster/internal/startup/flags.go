package startup

import (
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// warnOfIgnoredFlags logs the settings that the identity overrides. Those that the member table
// overrides are left to package healthlog, because the table is known only later.
func (s *starter) warnOfIgnoredFlags() {
	if s.cfg.Groups != s.id.Groups {
		settinglog.Of(s.cfg.Log).Warn().Int("asked", s.cfg.Groups).Int("groups", s.id.Groups).Msg("the number of groups is fixed when a cluster is made")
	}
	// The default token says nothing, and the ids of a restored cluster do not follow from the token.
	given := s.cfg.TokenGiven && s.id.Lineage == ""
	if f := s.id.Members[0]; given && membership.MemberID(f.PeerURLs, s.cfg.Token) != f.ID {
		settinglog.Of(s.cfg.Log).Warn().Str("dir", s.cfg.DataDir).Msg("--initial-cluster-token is ignored: the cluster was founded with another token")
	}
}

// warnIfRenamed logs a change of the member's name before it is published. The flag wins here, and
// the usual cause is another member's data directory.
func (s *starter) warnIfRenamed() {
	if self, _ := s.Members.State.Record(s.id.MemberID); self.Started() && self.Name != s.cfg.Name {
		settinglog.Of(s.cfg.Log).Warn().Str("stored", self.Name).Str("name", s.cfg.Name).Str("dir", s.cfg.DataDir).
			Msg("the data directory belongs to a member of another name, which is renamed")
	}
}

// memberFlags returns the settings that the member table overrides.
func (c *Config) memberFlags(id *datadir.Identity) healthlog.Flags {
	f := healthlog.Flags{PeerURLs: c.PeerURLs, ListenPeerURLs: c.ListenPeerURLs, Keyed: c.Join == JoinOnly, DataDir: c.DataDir}
	f.New = c.Join != JoinOnly && c.Join != JoinAuto && c.Join != JoinExisting
	if len(id.Members) == 1 && !id.Joined && id.Lineage == "" {
		f.FoundedAloneAt = id.Members[0].PeerURLs
	}
	for _, p := range c.InitialCluster {
		f.ListedURLs = append(f.ListedURLs, p.URLs...)
		if p.Name != c.Name && c.Join != JoinOnly { // which may list machines that have yet to join
			f.Others = append(f.Others, peer.Member{Name: p.Name, PeerURLs: p.URLs})
		}
	}
	return f
}
