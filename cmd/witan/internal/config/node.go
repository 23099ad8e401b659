package config

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/leadrank"
)

// Node returns the settings of the node, for the given version of the program and bytes of memory. c must be validated.
func (c *Config) Node(version string, memory int64, log zerolog.Logger) cluster.Config {
	var maxLearners *int
	if c.MaxLearners >= 0 {
		maxLearners = &c.MaxLearners
	}
	return cluster.Config{
		Name:                c.Name,
		DataDir:             c.DataDir,
		Token:               c.Token,
		InitialCluster:      c.Peers,
		ListenPeerURLs:      c.ListenPeer,
		AdvertisePeerURLs:   c.AdvertisePeer,
		AdvertiseClientURLs: c.AdvertiseClient,
		Groups:              c.Groups,
		EventHistory:        c.EventHistory,
		KeepVersions:        c.KeepVersions,
		Retention:           c.V3.Retention,
		QuotaBytes:          int64(max(c.V3.QuotaBytes, 0)),
		MaxRequestBytes:     c.GRPC.RequestLimit(),
		MaxTxnOps:           c.V3.MaxTxnOps,
		MemoryLimit:         memory,
		SnapshotCount:       c.SnapshotCount,
		Heartbeat:           time.Duration(c.Heartbeat) * time.Millisecond,
		ElectionTimeout:     time.Duration(c.Election) * time.Millisecond,
		LeaderPriority:      leadrank.Priority(c.LeaderPriority),
		Join:                cluster.JoinMode(c.ClusterState),
		ReplaceLostSelf:     c.ReplaceLostSelf,
		StrictReconfig:      c.StrictReconfig,
		MaxLearners:         maxLearners,
		ErrIfNoAuth:         c.ErrIfNoAuth(),
		PeerHosts:           c.HostRules(),
		ForceNewCluster:     c.ForceNewCluster,
		MaxClusterVersion:   c.MaxClusterVersion,
		Logger:              log,
		Version:             c.EtcdVersion,
		ProgramVersion:      version,

		CorruptCheckInterval: c.CorruptCheck.Interval, SkipInitialCorruptCheck: c.CorruptCheck.SkipStart,
	}
}
