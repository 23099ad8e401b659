package cluster

import (
	"cmp"
	"context"

	"github.com/witan-kv/witan/store"
)

// OpenBackup pins the whole tree at an index, and the v3 key space at a revision, which include every
// write acknowledged before the call. It needs a quorum. The caller writes the backup, and must close it
// before the node.
func (n *Node) OpenBackup(ctx context.Context) (*store.Backup, error) {
	return n.groups.OpenBackup(ctx, cmp.Or(n.cfg.ProgramVersion, n.cfg.Version))
}

// CheckSpace returns an error if the disk of dir is too full for a backup. The limit is twice the
// free space at which the member rejects writes, so backups stop well before that.
func (n *Node) CheckSpace(dir string) error { return n.groups.Disk.CheckBackupDir(dir) }
