package raftlog

import (
	"time"

	"github.com/lni/dragonboat/v4/config"
	"github.com/lni/dragonboat/v4/raftio"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testseam"
)

// Config is the argument of Open. All fields are required unless they say otherwise.
type Config struct {
	DataDir   string
	Identity  *datadir.Identity
	Transport *peer.Transport
	Listener  raftio.IRaftEventListener // may be nil

	Timing        Timing
	SnapshotCount uint64 // log entries between snapshots of the meta group; 0 means no automatic snapshots
	MemtableBytes uint64 // of all of Pebble's memtables together; from MinMemtableBytes to MaxMemtableBytes
	QueueBytes    uint64 // limit of each message queue and each log in memory; 0 means none

	// Applied returns the raft index up to which a group's store is on disk.
	Applied func(shard uint64) uint64
	// Version returns the cluster version whose formats the data directory may have. Nil means the first.
	Version func() int
	// BeforeWrite is called before each write to the log, before a file is created, and when the
	// disk is full. It may free some space.
	BeforeWrite func()
	// SyncDelay is called in each write to the log, and counts as its time. It may be nil.
	SyncDelay func()
	// Halt is called when the log cannot be written. If it returns, Dragonboat gets the error, and
	// panics if a replica is running.
	Halt func(error)

	Latency prometheus.Observer // seconds per write, including the fsync; may be nil
	Logger  zerolog.Logger

	blobFileBytes uint64 // size at which a blob file is complete; set by Open
}

// A blob file is deleted as a whole, so on a small disk it is small.
const (
	blobFilesPerDisk = 1000
	minBlobFileBytes = 256 << 10
	maxBlobFileBytes = 8 << 20
)

// The bounds of Config.MemtableBytes.
const (
	MinMemtableBytes = 4 << 20
	MaxMemtableBytes = 32 << 20
)

// On a small disk the memtables get only this part of it, because Pebble keeps a write-ahead log for each, and
// eight tables before it compacts.
const memtablesPerDisk = 25

// memtableSize returns the size of one memtable. It is small because even a quiet member holds one or two,
// and a burst gets more of them.
func (c *Config) memtableSize() uint64 { return min(c.MemtableBytes/4, 2<<20) }

// Timing is the heartbeat interval and the election timeout in Dragonboat's ticks.
type Timing struct {
	Tick      time.Duration // a whole number of milliseconds
	heartbeat uint64        // in ticks
	election  uint64        // in ticks
}

// minElectionTimeout replaces shorter timeouts. A vote is synced before it is sent, so members
// whose fsync takes longer than the timeout would never elect a leader.
const minElectionTimeout = 100 * time.Millisecond

// NewTiming converts the configured durations into ticks.
//
// Each tick wakes the process, and the groups of a leader share their wake-ups only if their heartbeats
// fall on the same tick. So a tick is a whole heartbeat, unless the election timeout would then have
// fewer than ten: Dragonboat draws each timeout in whole ticks, and equal draws can split a vote.
//
// A draw is between one and two times the value that Dragonboat is given. The first tick may come right after
// the leader's last message, so that value has a tick more: no member campaigns before electionTimeout.
func NewTiming(heartbeat, electionTimeout time.Duration) Timing {
	election, ticks := max(electionTimeout, minElectionTimeout), time.Duration(1)
	if election < 10*heartbeat {
		ticks = 2
	}
	tick := max((heartbeat / ticks).Truncate(time.Millisecond), time.Millisecond)
	return Timing{Tick: tick, heartbeat: uint64(ticks), election: uint64((election+tick-1)/tick) + 1}
}

// nodeHostConfig returns Dragonboat's settings. The measurements behind them are in docs/internals/libraries.md §5.
func (c *Config) nodeHostConfig(log config.LogDBFactory) config.NodeHostConfig {
	logDB := config.GetTinyMemLogDBConfig()
	logDB.Shards = datadir.LogShards
	logDB.KVWriteBufferSize, logDB.KVMaxWriteBufferNumber = c.memtableSize(), c.MemtableBytes/c.memtableSize()
	// Entries are appended and dropped in order, so one level is enough. A compaction also rewrites the
	// newest table of each group, so tables are small.
	logDB.KVMaxBytesForLevelBase = 1 << 30
	logDB.KVTargetFileSizeBase, logDB.KVTargetFileSizeMultiplier = 2<<20, 1
	// Pebble ends each block but a table's last with a channel from a global pool.
	if testseam.Simulated() {
		logDB.KVBlockSize = 1 << 30 // no table is this large
	}
	return config.NodeHostConfig{
		NodeHostDir:         datadir.RaftDir(c.DataDir),
		RaftAddress:         peer.Target(c.Identity.MemberID),
		DeploymentID:        c.Identity.ClusterID,
		RTTMillisecond:      uint64(c.Timing.Tick / time.Millisecond),
		MaxSendQueueSize:    c.QueueBytes,
		MaxReceiveQueueSize: c.QueueBytes,
		RaftEventListener:   c.Listener,
		Expert: config.ExpertConfig{
			TransportFactory: c.Transport,
			Engine: config.EngineConfig{
				ExecShards: datadir.ExecShards, CommitShards: 1, ApplyShards: 4, SnapshotShards: 4, CloseShards: 16,
			},
			LogDB:        logDB,
			LogDBFactory: log,
		},
	}
}

// replicaConfig returns the settings of this member's replica of a group.
func (c *Config) replicaConfig(r datadir.Replica) config.Config {
	return config.Config{
		ShardID:             r.Shard,
		ReplicaID:           c.Identity.MemberID,
		ElectionRTT:         c.Timing.election,
		HeartbeatRTT:        c.Timing.heartbeat,
		CheckQuorum:         true,
		PreVote:             true,
		OrderedConfigChange: true,
		WaitReady:           true,
		SnapshotEntries:     c.SnapshotCount,
		CompactionOverhead:  max(min(c.SnapshotCount/2, 5_000), 1),
		MaxInMemLogSize:     c.QueueBytes,
		// Pebble compacts by itself. A forced compaction after each snapshot creates a file in a
		// goroutine of Dragonboat, which panics if the disk has just filled up. Host.Purge forces
		// one only when space is short, and after a check for room.
		DisableAutoCompactions: true,
		IsNonVoting:            r.Joined, // a later promotion is in the log
	}
}
