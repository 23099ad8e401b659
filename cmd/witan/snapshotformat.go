package main

import (
	"context"
	"fmt"
	"io"

	"github.com/witan-kv/witan/cluster/offline"
)

// snapshotForEtcd converts a backup for --snapshot-format etcd. It uses the disk of the data directory, and stops
// before the member would run out of space there.
func (m *member) snapshotForEtcd(ctx context.Context, backup io.Reader) (io.ReadCloser, error) {
	file, err := offline.ExportTemp(ctx, backup, m.cfg.DataDir, func() error { return m.opened.Load().CheckSpace(m.cfg.DataDir) })
	if err != nil {
		return nil, fmt.Errorf("--snapshot-format etcd: %w", err)
	}
	return file, nil
}
