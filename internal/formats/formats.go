// Package formats numbers everything that witan stores or sends to other members. The codecs take
// their constants from here, and docs/internals/formats.md shows the same list.
//
// A number never changes its meaning, and every build reads all formats of [All]. To add one, append
// it there. If members exchange it, or an earlier release would meet it in a data directory, give it
// a new cluster version and write it only once the cluster has that version.
package formats

import "fmt"

// Cluster versions. A cluster's version says which formats, commands and groups its members may use.
// It rises when all members support the next one, and never falls.
const (
	// ClusterInitial is the version of a new cluster, and of one whose members know no versions.
	ClusterInitial = 1
	// ClusterGroups records the version in the meta group, and lets a running cluster gain groups.
	ClusterGroups = 2
	// ClusterContinuity has the commands that keep watches right across compactions and restores.
	ClusterContinuity = 3
	// ClusterRetention keeps the past versions of v2's keys, and lets the group clocks advance in long steps.
	ClusterRetention = 4
	// ClusterForget has the command that ends the earlier values of a key, and the other formats of 0.7.0.
	ClusterForget = 5
	// ClusterDirCheck has the operation of a batch that checks all keys below a directory.
	ClusterDirCheck = 6

	// Cluster is the newest version that this build supports.
	Cluster = ClusterDirCheck
	// ClusterOldestPeer is the version that the binary of every other member must support, whatever version the cluster has.
	ClusterOldestPeer = ClusterDirCheck
)

// CheckCluster returns an error if a cluster version is newer than this build.
func CheckCluster(version int) error {
	if version > Cluster {
		return fmt.Errorf("cluster version %d is unknown (the newest known is %d)", version, Cluster)
	}
	return nil
}

// PeerProtocol names the handshake and the frames between members. 0.2.0 accepts no other name, so
// a later protocol must be offered beside this one.
const PeerProtocol = "witan-raft/3"

// The formats of identity.json.
const (
	IdentityPlain     = 1
	IdentityVersioned = 2
)

// The formats of the meta group's log entries and snapshots.
const (
	MetaPlain      = 1
	MetaVersioned  = 2
	MetaRenumbered = 3
)

// The formats of a command in a key group's log.
const (
	CommandAnyDepth     = 1
	CommandLimitedDepth = 2
)

// V3Command is the format of a command in the log of the v3 key space.
const V3Command = 1

// EntryBlob is the type of an entry in a stored raft log whose data is in a blob file. It is far from
// the types of Dragonboat.
const EntryBlob = 64

// The layouts of a store's database.
const (
	LayoutPlain    = 5
	LayoutRemovals = 6
	LayoutHistory  = 7
)

// The formats of a store's checkpoint record.
const (
	CheckpointPlain    = 1
	CheckpointLineage  = 2
	CheckpointRemovals = 3
	CheckpointV3       = 64 // far from the tree's, so that neither store opens the other's database
	CheckpointTrimmed  = 65
)

// The formats of the journal of a tree.
const (
	LastingVersions = 1
	LastingDetails  = 2
)

// The formats in which a store is sent to another member.
const (
	SnapshotPlain   = 1
	SnapshotHistory = 2
)

// The formats of the files that users keep.
const (
	BackupPlain = "witan-backup/1"
	BackupAuth  = "witan-backup/2"
	BackupV3    = "witan-backup/3"
	Dump        = "witan-dump/1"
	DumpV3      = "witan-dump/2"
	MirrorState = 1

	// MirrorStateV3 is the state of a copy into the v3 key space.
	MirrorStateV3 = 2
	// MirrorStateSwitch is the state of a copy whose clients may have switched to the destination.
	MirrorStateSwitch = 3

	// EnvCache is the file of witanctl env --cache.
	EnvCache = 1
	// ClusterKey is the first byte in the PEM block of cluster.key.
	ClusterKey = 1

	// Archive is the first line of the bases and pieces of a continuous backup. ArchivePlain is only read.
	Archive      = "witan-archive/2"
	ArchivePlain = "witan-archive/1"
)

// Format is one version of something that is stored or sent.
type Format struct {
	Of      string // what it is the format of
	Version any    // its constant
	Release string // the first release that reads it
	Cluster int    // the cluster version from which it is written
	Adds    string // what sets it apart from the one before
}

// The values of Format.Release. scripts/releases.txt lists the releases.
const (
	first   = "0.1.0"
	second  = "0.2.0"
	third   = "0.3.0"
	fourth  = "0.4.0"
	fifth   = "0.5.0"
	sixth   = "0.6.0"
	seventh = "0.7.0"
	twelfth = "0.12.0"
)

const mirrorState = "mirror state"

// All lists the formats in the order in which they came.
var All = []Format{
	{"identity", IdentityPlain, first, ClusterInitial, "the cluster, the member and the founders"},
	{"meta group", MetaPlain, first, ClusterInitial, "members; from 0.2.0 on, users and roles"},
	{"command", CommandAnyDepth, first, ClusterInitial, "the operations of the tree"},
	{"store layout", LayoutPlain, first, ClusterInitial, "versions of keys, and the history"},
	{"checkpoint", CheckpointPlain, first, ClusterInitial, "indexes, the group clock and deduplication"},
	{"checkpoint", CheckpointLineage, first, ClusterInitial, "the lineage of a restored store"},
	{"store snapshot", SnapshotPlain, first, ClusterInitial, "a checkpoint and its records"},
	{"backup", BackupPlain, first, ClusterInitial, "the tree at one index"},

	{"peer protocol", PeerProtocol, second, ClusterInitial, "members prove their instance numbers"},
	{"command", CommandLimitedDepth, second, ClusterInitial, "a limit on the depth of keys; batches, times and users"},
	{"store layout", LayoutRemovals, second, ClusterInitial, "directories that are removed lazily"},
	{"store layout", LayoutHistory, second, ClusterInitial, "times, users and batches in the history"},
	{"checkpoint", CheckpointRemovals, second, ClusterInitial, "lazy removals, and the offset of the wall clock"},
	{"store snapshot", SnapshotHistory, second, ClusterInitial, "times, users and batches in the history"},
	{"backup", BackupAuth, second, ClusterInitial, "users and roles"},
	{"dump", Dump, second, ClusterInitial, "keys as JSON or YAML"},
	{mirrorState, MirrorState, second, ClusterInitial, "the progress of a copy"},

	{"identity", IdentityVersioned, third, ClusterGroups, "the cluster version that a binary must support; added groups; restored users of the v3 API"},
	{"meta group", MetaVersioned, third, ClusterGroups, "the cluster version; added groups; learners; users and roles of the v3 API"},
	{"flat command", V3Command, third, ClusterGroups, "the operations of the flat key space"},
	{"checkpoint", CheckpointV3, third, ClusterGroups, "the flat key space; its database and snapshots also have a journal of leases"},
	{"backup", BackupV3, third, ClusterGroups, "keys, leases and users of the v3 API; the end of a snapshot"},
	{"dump", DumpV3, third, ClusterGroups, "keys of the flat key space, of any bytes, with their leases"},
	{mirrorState, MirrorStateV3, third, ClusterGroups, "a copy into the flat key space, from revisions or from indexes"},

	{"cluster version", ClusterContinuity, fourth, ClusterContinuity, "a value in the identity and the meta group that earlier releases refuse"},
	{"meta group", MetaRenumbered, fourth, ClusterContinuity, "the number at which a restored cluster begins; commands of both key spaces raise them to it; the setting unified"},
	{"checkpoint", CheckpointTrimmed, fourth, ClusterContinuity, "the deletions that automatic compactions have dropped, which a new flat command brings"},
	{"raft entry", EntryBlob, fourth, ClusterContinuity, "a reference to a blob file, in the place of large data"},

	{"cluster key", ClusterKey, fifth, ClusterContinuity, "the CAs for peers and clients, and their predecessors during a rotation"},
	{"archive", ArchivePlain, fifth, ClusterContinuity, "store snapshots, and the log entries after them with times, hashes and users"},

	{"archive", Archive, sixth, ClusterContinuity, "compression with zstd"},
	{"cluster version", ClusterRetention, sixth, ClusterRetention, "a value in the identity and the meta group that earlier releases refuse; long advances of the clock in both key spaces"},
	{"lasting versions", LastingVersions, sixth, ClusterRetention, "the replaced versions of v2's keys, as a journal in the tree's database and snapshots"},
	{"env cache", EnvCache, sixth, ClusterRetention, "the last variables of witanctl env; a client writes it at any cluster version"},

	{"cluster version", ClusterForget, seventh, ClusterForget, "a value in the identity and the meta group that earlier releases refuse"},
	{"lasting versions", LastingDetails, seventh, ClusterForget, "the ends of batches; why a past is unknown; values that the new command forget has ended"},

	{mirrorState, MirrorStateSwitch, twelfth, ClusterForget, "the mark that clients may have switched; a client writes it at any cluster version"},
	{"cluster version", ClusterDirCheck, twelfth, ClusterDirCheck, "a value in the identity and the meta group that earlier releases refuse; the check of a directory in a batch"},
}

// OldestRelease returns the oldest release that reads all that a member writes at a cluster version.
// The archive and a mirror's state do not count, because no member reads them.
func OldestRelease(cluster int) (release string) {
	for _, f := range All {
		if f.Cluster <= cluster && f.Version != Archive && f.Of != mirrorState {
			release = f.Release
		}
	}
	return release
}
