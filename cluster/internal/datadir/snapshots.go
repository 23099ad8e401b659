package datadir

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

// Dragonboat writes another member's snapshot to a file, in a directory that ends in .receiving until the
// file is complete. The store then builds a new database from it, beside the old one. After that the file
// is replaced by a tiny one.

// SnapshotDirs matches the directory with a replica's snapshots, below the raft directory. The
// first two wildcards stand for the host name and the cluster id.
func SnapshotDirs(shard, member uint64) string {
	return fmt.Sprintf("%s/snapshot-%d-%d", snapshotParts, shard, member)
}

const (
	snapshotParts   = "*/*/snapshot-part-*"
	allSnapshotDirs = snapshotParts + "/snapshot-*"
)

// SnapshotBytes returns the size of the snapshots that a replica has received and not yet installed.
func SnapshotBytes(dir string, shard, member uint64) int64 {
	return snapshotBytes(dir, SnapshotDirs(shard, member))
}

// snapshotBytes skips errors, because files come and go while raft runs.
func snapshotBytes(dir, replicas string) (bytes int64) {
	found, _ := dirglob.Glob(RaftDir(dir), filepath.Join(replicas, "snapshot-*", "*.gbsnap"))
	for _, path := range found {
		if info, err := os.Stat(path); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// RemovePartialSnapshots deletes the snapshots whose transfer has broken off. Raft must not be running.
func RemovePartialSnapshots(dir string) error {
	found, _ := dirglob.Glob(RaftDir(dir), allSnapshotDirs+"/snapshot-*.receiving") // opening the log has the better error
	for _, path := range found {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
	}
	return nil
}

// StoreRoom returns the size of the largest snapshot from which a new database can be built now.
func (s *DiskSpace) StoreRoom() int64 {
	_, low := s.Free()
	return s.Room() - low/criticalDivisor // for the logs and compactions of that database
}

// SnapshotRoom returns how many more bytes of snapshots may be received, so that they and those that
// are already there can be installed.
func (s *DiskSpace) SnapshotRoom() int64 {
	return max(s.StoreRoom()-snapshotBytes(s.lock.dir, allSnapshotDirs), 0) / 2
}
