package groupset

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/metrics"
	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/store"
)

// MonitorDisk checks the data directory until ctx ends, and halts the member if it is full or lost.
func (s *Set) MonitorDisk(ctx context.Context) {
	if err := s.Disk.Run(ctx); err != nil {
		s.halt(err)
	}
}

// ReclaimAtStart frees the garbage of a member whose disk is too full to run, and fails if that is not enough. Only a
// running replica can cut its log. The replicas get no messages meanwhile, so the logs do not grow.
func (s *Set) ReclaimAtStart(ctx context.Context) error {
	if !s.Disk.Reclaiming() {
		return nil
	}
	s.Waiting("it frees disk space")
	before, _ := s.Disk.Free()
	err := s.dropGarbage(ctx)
	free, _ := s.Disk.Free()
	s.Log.Warn().Err(err).Int64("before", before).Int64("free", free).Msg("the disk was too full to start: old entries of the raft log and obsolete versions were dropped")
	return s.Disk.EndReclaim()
}

// dropGarbage frees the applied entries of the raft logs, and then the obsolete versions. It keeps the histories.
func (s *Set) dropGarbage(ctx context.Context) (err error) {
	replaying, cancel := context.WithTimeout(ctx, time.Minute) // the full disk may hold a replay up
	defer cancel()
	for _, g := range s.All() {
		err = errors.Join(err, g.EmptyLog(replaying, g.replayEnd))
	}
	for _, g := range s.All() { // a purge rewrites what the other groups keep
		if first, _ := s.Host.FirstIndex(g.Shard); first > 1 && err == nil {
			err = s.Host.Purge(ctx, g.Shard, first)
		}
	}
	for _, g := range s.All() {
		_, storeErr := g.Store.Reclaim(store.ReclaimOptions{HistoryBytes: math.MaxInt64, Stop: ctx.Done()})
		err = errors.Join(err, storeErr)
	}
	return err
}

// FreeGarbage makes room for a snapshot that this member needs.
func (s *Set) FreeGarbage() {
	for _, g := range s.raftGroups() {
		g.FreeGarbage()
	}
}

// defragmentV2 is v3group.Config.DefragmentV2.
func (s *Set) defragmentV2(stop <-chan struct{}) error {
	for _, g := range s.Keys.Groups {
		if err := g.Store.Defragment(stop); err != nil {
			return err
		}
	}
	return nil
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
