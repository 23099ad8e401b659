package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/groupset"
	"github.com/witan-kv/witan/cluster/internal/hashcheck"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/internal/startup"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/cluster/internal/v3group"
	"github.com/witan-kv/witan/cluster/leadrank"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/hostcheck"
	"github.com/witan-kv/witan/internal/util/lastaddr"
)

// Limits of a Config.
const (
	MaxGroups          = v2groups.MaxGroups
	MaxRequestBytes    = 32 << 20 // a frame between members holds 64 MiB of entries, and one more
	maxElectionTimeout = 50 * time.Second
)

// Peer is a member as --initial-cluster names it.
type Peer = bootstrap.Peer

// JoinMode selects how a member without data finds its cluster.
type JoinMode = startup.JoinMode

// The join modes, which package startup explains.
const (
	JoinNew      = startup.JoinNew
	JoinExisting = startup.JoinExisting
	JoinAuto     = startup.JoinAuto
	JoinOnly     = startup.JoinOnly
)

// Retention says how much history the v3 key space keeps.
type Retention = v3group.Retention

// Config is everything a Node needs to know to start. Open copies it.
type Config struct {
	Name    string // this member's; one of InitialCluster's
	DataDir string // made with mode 0700 if missing
	Token   string // --initial-cluster-token, part of the ids

	// InitialCluster and Join say how a member with an empty data directory starts. With JoinAuto and JoinOnly,
	// a running member also lets others add themselves.
	InitialCluster []Peer
	Join           JoinMode // "" is JoinNew
	// ReplaceLostSelf applies to JoinAuto and JoinOnly. If the cluster knows this member but its data is gone,
	// the member removes its old id and joins under a new one.
	ReplaceLostSelf bool

	// RequireAuth keeps auth on. If neither API has it, Open enables v3's for both, and adds a root without a valid
	// password if there is none. The member then rejects a change that would leave both APIs without auth.
	RequireAuth bool
	// ErrIfNoAuth, if not nil, is what Open returns if neither API has auth, before the member serves any client.
	ErrIfNoAuth error

	// StrictReconfig rejects membership changes after which the started
	// members would not be a quorum.
	StrictReconfig bool
	// MaxLearners is the number of learners above which this member rejects another one. nil means
	// no limit.
	MaxLearners *int

	// ForceNewCluster makes this member the only one of its cluster, with the data it has. It is
	// for when the others are permanently lost (docs/internals/v2-contract.md §5.7).
	ForceNewCluster bool

	// MaxClusterVersion keeps the cluster's version from rising above it, so that all members can still
	// go back to an earlier release. 0 means no limit.
	MaxClusterVersion int

	// CorruptCheckInterval is the time between comparisons of this member's data with the others'. 0 means a
	// minute, and a negative value never. SkipInitialCorruptCheck omits the comparison during Open.
	CorruptCheckInterval    time.Duration
	SkipInitialCorruptCheck bool

	ListenPeerURLs      []string
	AdvertisePeerURLs   []string
	AdvertiseClientURLs []string
	PeerTLS             peer.TLS     // nil if no member has an https peer URL
	PeerNetwork         peer.Network // nil is the system's
	PeerHosts           hostcheck.Rules

	Groups       int // key groups; fixed when the cluster is made (docs/internals/design.md §3)
	EventHistory int // events kept per group for watchers that ask for the past

	// KeepVersions is for how long the replaced versions of v2's keys without a TTL are kept. 0 leaves only the history.
	KeepVersions time.Duration

	// The v3 key space. Each zero value selects the default.
	Retention       Retention
	QuotaBytes      int64 // size above which writes that add to it are rejected; by default only the disk limits it
	MaxTxnOps       int   // operations in each list of a transaction
	MaxRequestBytes int   // the longest request that the caller will pass; 10 MiB always fit

	// MemoryLimit is the memory in bytes that the whole process may use, including the API. 0 means
	// no limit.
	MemoryLimit int64

	SnapshotCount   uint64        // log entries between snapshots
	Heartbeat       time.Duration // between a leader's heartbeats
	ElectionTimeout time.Duration // without a leader until a member stands for election, at least
	RequestTimeout  time.Duration // of a request that needs a quorum; 0 means 5 s plus two election timeouts

	// LeaderPriority makes this member hand its leaderships to a voter with a higher number (docs/members.md).
	LeaderPriority leadrank.Priority

	// Waiting is called during Open with a description of what the start is waiting for. It must
	// not block, and may be nil.
	Waiting func(what string)
	// Opened is called during Open, before it waits for a quorum, and again if the start begins anew. The Node is
	// good only for backups while it is cut off, and must not be closed. Opened must not block, and may be nil.
	Opened func(*Node)

	// Now is the time source of the group clocks (docs/internals/design.md §5). nil means time.Now.
	Now func() time.Time
	// WallClock gives the time that is stored with each write of the v3 API, and the first index of a
	// restored or recovered cluster. nil means time.Now.
	WallClock func() time.Time
	// SyncDelay is called in each write to the raft log. A test sleeps in it, for a slow disk. It may be nil.
	SyncDelay func()

	Logger zerolog.Logger
	// Version is the etcd version that the member claims. Empty means the cluster's: see
	// Node.EtcdVersion.
	Version string
	// ProgramVersion names this build in backups.
	ProgramVersion string
}

// DefaultConfig returns the default settings. They are etcd's where etcd has the setting.
func DefaultConfig() Config {
	return Config{
		Name:            "default",
		DataDir:         "default.etcd",
		Token:           "etcd-cluster",
		Groups:          1,
		EventHistory:    100_000,
		KeepVersions:    30 * 24 * time.Hour,
		SnapshotCount:   10_000,
		Heartbeat:       100 * time.Millisecond,
		ElectionTimeout: time.Second,
		Join:            JoinNew,
		StrictReconfig:  true,
		Logger:          zerolog.Nop(),
		Version:         buildinfo.V2,
	}
}

// validate reports all invalid settings in one error.
func (c *Config) validate() error {
	var faults []error
	fault := func(wrong bool, format string, args ...any) {
		if wrong {
			faults = append(faults, fmt.Errorf("cluster: "+format, args...))
		}
	}
	fault(c.Name == "", "the member needs a name")
	fault(c.DataDir == "", "the member needs a data directory")
	fault(len(c.ListenPeerURLs) == 0, "no peer URL to listen on")
	fault(c.Groups < 1 || c.Groups > MaxGroups, "%d groups: must be 1 to %d", c.Groups, MaxGroups)
	fault(c.EventHistory < 1, "an event history of %d: must be at least 1", c.EventHistory)
	fault(c.KeepVersions < 0, "keeping versions for %v: must not be negative", c.KeepVersions)
	fault(c.MemoryLimit < 0, "a memory limit of %d bytes: must be at least 0", c.MemoryLimit)
	fault(c.Retention.Age < 0 || c.Retention.Revisions < 0, "a retention of %v and %d revisions: must be at least 0", c.Retention.Age, c.Retention.Revisions)
	fault(c.QuotaBytes < 0, "a quota of %d bytes: must be at least 0", c.QuotaBytes)
	fault(c.MaxTxnOps < 0, "%d operations in a transaction: must be at least 0", c.MaxTxnOps)
	fault(c.MaxRequestBytes < 0 || c.MaxRequestBytes > MaxRequestBytes, "requests of %d bytes: must be 0 to %d", c.MaxRequestBytes, MaxRequestBytes)
	fault(c.MaxClusterVersion < 0, "a highest cluster version of %d: must be at least 0", c.MaxClusterVersion)
	fault(c.MaxLearners != nil && *c.MaxLearners < 0, "a limit on learners below 0")
	fault(c.SnapshotCount < 1, "a snapshot count of %d: must be at least 1", c.SnapshotCount)
	fault(!slices.Contains([]JoinMode{"", JoinNew, JoinExisting, JoinAuto, JoinOnly}, c.Join), "a join mode of %q: must be new, existing, auto or only", c.Join)
	fault(c.Heartbeat <= 0, "a heartbeat interval of %v: must be positive", c.Heartbeat)
	fault(c.ElectionTimeout < 5*c.Heartbeat, "an election timeout of %v: must be at least five heartbeat intervals (%v)",
		c.ElectionTimeout, 5*c.Heartbeat)
	fault(c.RequestTimeout < 0, "a request timeout of %v: must not be negative", c.RequestTimeout)
	fault(c.ElectionTimeout > maxElectionTimeout, "an election timeout of %v: must be at most %v", c.ElectionTimeout, maxElectionTimeout)
	return errors.Join(faults...)
}

// reportWaiting calls c.Waiting if it is set.
func (c *Config) reportWaiting(what string) {
	if c.Waiting != nil {
		c.Waiting(what)
	}
}

// Offline returns the settings with which package offline works on this member's data directory.
func (c *Config) Offline() offline.Config {
	return offline.Config{
		DataDir: c.DataDir, EventHistory: c.EventHistory, MemoryLimit: c.MemoryLimit, Logger: c.Logger,
		Name: c.Name, Token: c.Token, Groups: c.Groups, InitialCluster: c.InitialCluster, PeerURLs: c.AdvertisePeerURLs,
		MaxClusterVersion: c.MaxClusterVersion, Now: c.WallClock,
	}
}

// startup sorts the settings by the parts that read them.
func (c *Config) startup() *startup.Config {
	return &startup.Config{
		Config: bootstrap.Config{
			Name: c.Name, PeerURLs: c.AdvertisePeerURLs, InitialCluster: c.InitialCluster, Token: c.Token, Groups: c.Groups,
			TokenGiven: c.Token != DefaultConfig().Token && c.Token != "",
			DataDir:    c.DataDir, ReplaceLostSelf: c.ReplaceLostSelf, ElectionTimeout: c.ElectionTimeout,
			Dialer: peer.Dialer{
				TLS: c.PeerTLS, Network: c.PeerNetwork, Ranks: leadrank.New(c.LeaderPriority),
				LastAddresses: lastaddr.New(c.Logger.With().Str("component", "peer").Logger()),
			},
			Listen:  c.listenOnPeerPorts,
			Waiting: c.reportWaiting, Log: c.Logger.With().Str("component", "cluster").Logger(),
		},
		Offline: c.Offline(),
		GroupSet: groupset.Config{
			EventHistory: c.EventHistory, MemoryLimit: c.MemoryLimit, MaxRequestBytes: c.MaxRequestBytes, SnapshotCount: c.SnapshotCount,
			Timing: raftlog.NewTiming(c.Heartbeat, c.ElectionTimeout), Now: c.Now, SyncDelay: c.SyncDelay, Logger: c.Logger,
			V3Config: v3group.Config{Retention: c.Retention, QuotaBytes: c.QuotaBytes, MaxTxnOps: c.MaxTxnOps, WallClock: c.WallClock},

			KeepVersions: c.KeepVersions,
		},
		Join:            c.Join,
		ForceNewCluster: c.ForceNewCluster, StrictReconfig: c.StrictReconfig, MaxLearners: c.MaxLearners, RequireAuth: c.RequireAuth,
		ErrIfNoAuth: c.ErrIfNoAuth, PeerHosts: c.PeerHosts,
		ListenPeerURLs: c.ListenPeerURLs, ClientURLs: c.AdvertiseClientURLs, PeerVersions: c.peerVersions, Logger: c.Logger,

		HashCheck:      hashcheck.Config{Interval: c.CorruptCheckInterval, SkipStart: c.SkipInitialCorruptCheck},
		OfferedVersion: min(cmp.Or(c.MaxClusterVersion, formats.Cluster), formats.Cluster),
		RequestTimeout: cmp.Or(c.RequestTimeout, 5*time.Second+2*c.ElectionTimeout), // as in etcd (docs/internals/v2-contract.md §1.13)
	}
}
