package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// backupTries is how often a backup is begun when the tree it is to show is
// discarded meanwhile, which takes a history of a few events.
const backupTries = 5

// OpenBackup takes hold of the whole tree as it is now: of everything that was
// answered to anybody before the call. The caller writes and closes it, and
// does not close the node before.
func (n *Node) OpenBackup(ctx context.Context) (*store.Backup, error) {
	users, err := n.authLease.Renew(ctx)
	if err != nil {
		return nil, fmt.Errorf("cluster: backup: %w", err)
	}
	for try := 1; ; try++ {
		index, err := n.keys.SettledIndex(ctx)
		if err != nil {
			return nil, fmt.Errorf("cluster: backup: %w", err)
		}
		b, err := store.NewBackup(n.keys.Stores(), backup.Info{
			ClusterID: n.id.ClusterID, Index: index, Groups: len(n.keys.Groups), Time: time.Now(), Version: n.cfg.Version,
			Auth: users.Encode(),
		})
		var gone *store.Error
		if errors.As(err, &gone) && gone.Code == store.CodeEventIndexCleared && try < backupTries {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("cluster: backup: %w", err)
		}
		return b, nil
	}
}

// CheckSpace returns an error if the disk that dir is on has too little room
// left for a backup to be written there. On the disk of the data directory
// that is well before the member itself would refuse writes.
func (n *Node) CheckSpace(dir string) error {
	free, size, err := datadir.FreeSpace(dir)
	if err != nil {
		return err
	}
	if need := 2 * datadir.LowWater(len(n.keys.Groups), size); free < need {
		return fmt.Errorf("cluster: %d bytes are free on the disk of %s, and %d are to stay free; remove what is not needed, or choose another disk", free, dir, need)
	}
	return nil
}
