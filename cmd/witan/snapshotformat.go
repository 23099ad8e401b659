package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/witan-kv/witan/cluster/offline"
)

var errNoRoomToConvert = errors.New("the member's disk lacks room for twice the snapshot beside its reserve for writes; " +
	"free some space, or take a backup with witanctl backup and convert it elsewhere with witan export")

// snapshotForEtcd converts a backup for --snapshot-format etcd. It uses the disk of the data directory, and stops
// before the member would run out of space there.
func (m *member) snapshotForEtcd(ctx context.Context, backup io.Reader) (io.ReadCloser, error) {
	file, err := offline.ExportTemp(ctx, backup, m.cfg.DataDir, func() error {
		if m.opened.Load().CheckSpace(m.cfg.DataDir) != nil { // its figures would count the unfinished file
			return errNoRoomToConvert
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("--snapshot-format etcd: %w", err)
	}
	return file, nil
}
