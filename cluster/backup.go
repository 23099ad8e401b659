package cluster

import (
	"context"

	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/store"
)

// OpenBackup pins the whole tree at an index, and the v3 key space at a revision, which include every
// write acknowledged before the call. It needs a quorum. The caller writes the backup, and must close it
// before the node.
func (n *Node) OpenBackup(ctx context.Context) (*store.Backup, error) {
	return n.groups.OpenBackup(ctx, n.cfg.ProgramVersion)
}

// OpenLocalBackup is OpenBackup for a member that is cut off. The backup has what this member knows to be
// committed, which may not be every acknowledged write, and is marked with NoQuorum.
func (n *Node) OpenLocalBackup() (*store.Backup, error) {
	return n.groups.OpenLocalBackup(n.cfg.ProgramVersion)
}

// ArchiveMember returns what the server's continuous backup needs of this member. Other programs cannot use it.
func (n *Node) ArchiveMember() archive.Member {
	return n.groups.ArchiveMember(n.cfg.Name, n.cfg.ProgramVersion)
}

// CutOff returns a channel that is closed if the member knows no leader and reaches no majority of the voters,
// or else when that comes to be. Each call may return another channel. A member that is starting is cut off only if it
// has served before, and once it has applied its log.
func (n *Node) CutOff() <-chan struct{} { return n.groups.CutOff() }

// CheckSpace returns an error if the disk of dir is too full for a backup. The limit is twice the
// free space at which the member rejects writes, so backups stop well before that.
func (n *Node) CheckSpace(dir string) error { return n.groups.Disk.CheckBackupDir(dir) }
