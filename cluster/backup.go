package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
	"github.com/witan-kv/witan/store/flat"
)

// backupTries is how often OpenBackup tries. With a very short event history, the versions at the
// chosen index can be discarded before the backup has pinned them.
const backupTries = 5

// OpenBackup pins the whole tree at an index, and the flat key space at a revision, which include every
// write acknowledged before the call. It needs a quorum. The caller writes the backup, and must close it
// before the node. It fails if the cluster has data that a backup cannot hold.
func (n *Node) OpenBackup(ctx context.Context) (*store.Backup, error) {
	users, err := n.authLease.Renew(ctx)
	if err != nil {
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	groups, err := n.currentGroups(ctx)
	if err != nil {
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	b, err := n.pinTree(ctx, users.Tree.Encode(), users.Flat.Encode())
	if err != nil {
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	if err := includeAdded(b, groups); err != nil {
		b.Close()
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	return b, nil
}

// includeAdded adds the flat key space to a backup. It returns an error if another added group holds
// data, because the backup must not pass for complete then.
func includeAdded(b *store.Backup, groups []*group) error {
	for _, g := range groups {
		switch m := g.machine.(type) {
		case nil:
		case interface{ Export() (*flat.Export, error) }:
			pinned, err := m.Export()
			if err != nil {
				return err
			}
			b.Include(pinned)
		default:
			if !m.Empty() {
				return fmt.Errorf("group %s holds data, which a backup cannot contain", g.Name())
			}
		}
	}
	return nil
}

// pinTree returns a backup of the tree and the given users of both APIs.
func (n *Node) pinTree(ctx context.Context, users, flatUsers string) (*store.Backup, error) {
	for try := 1; ; try++ {
		index, err := n.keys.SettledIndex(ctx)
		if err != nil {
			return nil, err
		}
		b, err := store.NewBackup(n.keys.Stores(), backup.Info{
			ClusterID: n.id.ClusterID, Index: index, Groups: len(n.keys.Groups), Time: time.Now(),
			Version: fmt.Sprintf("%.64s", cmp.Or(n.cfg.ProgramVersion, n.cfg.Version)), // the header has one block
			Auth:    users, FlatAuth: flatUsers, FoundedWithV3: n.meta.ClaimsV3(),
		})
		var gone *store.Error
		if errors.As(err, &gone) && gone.Code == store.CodeEventIndexCleared && try < backupTries {
			continue
		}
		return b, err
	}
}

// CheckSpace returns an error if the disk of dir is too full for a backup. The limit is twice the
// free space at which the member refuses writes, so backups stop well before that.
func (n *Node) CheckSpace(dir string) error {
	free, size, err := datadir.FreeSpace(dir)
	if err != nil {
		return err
	}
	if need := 2 * datadir.LowWater(n.storeCount(), size); free < need {
		return fmt.Errorf("cluster: %d bytes are free on the disk of %s, and %d are to stay free; remove what is not needed, or choose another disk", free, dir, need)
	}
	return nil
}
