package groupset

import (
	"context"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/metrics"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
)

// MonitorDisk checks the data directory until ctx ends, and halts the member if it is full or lost.
func (s *Set) MonitorDisk(ctx context.Context) {
	if err := s.Disk.Run(ctx); err != nil {
		s.halt(err)
	}
}

// FreeGarbage makes room for a snapshot that this member needs.
func (s *Set) FreeGarbage() {
	for _, g := range s.raftGroups() {
		g.FreeGarbage()
	}
}

// StoreBytes returns the disk space of a group's store, up to a second old.
func (s *Set) StoreBytes(g *Group) int64 {
	return g.usage.Bytes(datadir.StoreDir(s.Dir.Path, g.begin.Entry))
}

// excessBytes is raftgroup.Config.ExcessBytes.
func (s *Set) excessBytes() int64 {
	excess := -raftgroup.StoresBytes(s.diskSize, datadir.LowWater(s.storeCount(), s.diskSize))
	for _, g := range s.All() {
		excess += s.SnapshotBytes(g)
	}
	return excess
}

// DiskMetrics describes the data directory.
func (s *Set) DiskMetrics() metrics.Disk {
	d := metrics.Disk{RaftLog: s.raftUsage.Bytes(datadir.RaftDir(s.Dir.Path)), ReadOnly: s.Disk.Low()}
	for _, g := range s.Keys.Groups {
		d.Stores = append(d.Stores, s.StoreBytes(s.ByShard(g.Shard)))
	}
	d.Free, d.Size, d.Err = datadir.FreeSpace(s.Dir.Path)
	d.Required = datadir.LowWater(s.storeCount(), d.Size)
	return d
}
