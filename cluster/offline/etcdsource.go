package offline

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/witan-kv/witan/cluster/internal/etcdsnap"
	"github.com/witan-kv/witan/store/backup"
)

// etcdSource presents a snapshot of etcd as a backup. All it says depends on the file alone, so every initial member
// gets the same state.
type etcdSource struct {
	ctx      context.Context
	snapshot *etcdsnap.Snapshot
	info     backup.Info

	// carried is the backup without v3 keys that Export has put into the file; nil in a file of etcd's own.
	carried *backup.Reader
	// ranInEtcd says that etcd has restored the file, and that this is a later snapshot. Only the tree and its users
	// are then taken from carried.
	ranInEtcd bool
}

// newEtcdSource closes s if it fails.
func newEtcdSource(ctx context.Context, s *etcdsnap.Snapshot) (source, error) {
	e := &etcdSource{ctx: ctx, snapshot: s, info: backup.Info{Groups: 1}}
	stream, restored, err := s.Carried()
	if err == nil && stream != nil {
		if e.carried, err = backup.NewReader(stream); err == nil {
			e.info, e.ranInEtcd = e.carried.Info(), restored
		}
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("the keys of v2 in the snapshot: %w", err)
	}
	if e.info.FlatAuth = s.Users; e.carried == nil || e.ranInEtcd {
		e.info.Revision, e.info.HasFlat, e.info.FoundedWithV3 = s.Revision, true, true
	}
	return e, nil
}

func (e *etcdSource) Info() backup.Info { return e.info }

func (e *etcdSource) ReadFlat(lease func(*backup.Lease) error, key func(*backup.FlatKey) error) error {
	left := map[int64]time.Duration{} // etcd's records lack it
	if e.carried != nil {
		if err := e.carried.ReadFlat(func(l *backup.Lease) error { left[l.ID] = l.Left; return nil }, nil); err != nil {
			return err
		}
	}
	return e.snapshot.Read(e.ctx, func(l *backup.Lease) error {
		if d, ok := left[l.ID]; ok && !e.ranInEtcd {
			l.Left = d
		}
		return lease(l)
	}, key)
}

func (e *etcdSource) Next() (backup.Node, error) {
	if e.carried == nil {
		return backup.Node{}, io.EOF
	}
	return e.carried.Next()
}

func (e *etcdSource) Nodes() uint64 {
	if e.carried == nil {
		return 0
	}
	return e.carried.Nodes()
}

func (e *etcdSource) FlatKeys() uint64 { return e.snapshot.Keys }
func (e *etcdSource) Leases() uint64   { return e.snapshot.Leases }
func (e *etcdSource) SHA256() string   { return e.snapshot.SHA256 }

func (e *etcdSource) Close() {
	if e.carried != nil {
		e.carried.Close()
	}
	e.snapshot.Close()
}

// EtcdReport has what is special about a snapshot of etcd. Of backup.Info, a file that is not FromWitan has no
// ClusterID, Index, Time or Version.
type EtcdReport struct {
	// Checksummed says that the file ends with its right SHA-256. Without one, an altered value goes unnoticed.
	Checksummed bool
	// Detached counts the keys whose lease is not in the file. They have none after a restore.
	Detached uint64
	// FromWitan says that the file began as an export, and carries the keys and users of v2.
	FromWitan bool
	// RanInEtcd says that etcd has run on that export since. The keys and users of v2 are older than those of v3 then.
	RanInEtcd bool
}

// etcdReport returns nil unless in is a snapshot of etcd.
func etcdReport(in source) *EtcdReport {
	e, ok := in.(*etcdSource)
	if !ok {
		return nil
	}
	return &EtcdReport{Checksummed: e.snapshot.Checksummed, Detached: e.snapshot.Detached, FromWitan: e.carried != nil, RanInEtcd: e.ranInEtcd}
}
