package raftgroup

import (
	"context"
	"math"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/beat"
	"github.com/witan-kv/witan/store"
)

// Disk is the file system that the groups are stored on. All sizes are in bytes.
type Disk interface {
	// Free returns the free space, and the mark below which writes are rejected.
	Free() (free, lowWater int64)
	// Room returns how much may be written for a short time without stopping the member.
	Room() int64
}

const (
	reclaimInterval = 200 * time.Millisecond
	reportInterval  = 10 * time.Second // between two lines in the log

	// The histories of all groups together may keep the low-water mark divided by one of these, and so
	// may their raft logs.
	shortDivisor = 8  // while space is short
	fullDivisor  = 64 // while writes are rejected

	// leastLogBytes of each raft log are always kept, and so are the entries of the last
	// laggingTicks intervals. A follower that misses more needs a snapshot, and room for it.
	leastLogBytes = 1 << 20
	laggingTicks  = 12

	// While writes are rejected, the pause between two rounds is restFactor times the duration of the
	// last, within these bounds.
	restFactor = 3
	leastRest  = time.Second
	mostRest   = 15 * time.Second

	tickTimeout = time.Second // for proposals that only let more be freed
)

// reclaimer frees disk space in rounds, from the raft logs and the stores. What it does to them is
// local to the member and needs no quorum, so members with different disks or releases stay equal.
type reclaimer struct {
	disk Disk
	log  zerolog.Logger

	groups  []*Group
	applied []appliedLog // by group
	purged  []uint64     // by group: the first entry of the log when it was last purged

	highest int64     // most free bytes since the last round
	rested  time.Time // end of the pause after it

	events, entries int // dropped since the last report
	reported        time.Time
}

// Reclaim keeps the histories within their limits, and shrinks them and the raft logs whenever the disk
// is short of space, until ctx ends. groups returns those whose replicas have started; later calls may
// only add to its end.
func Reclaim(ctx context.Context, groups func() []*Group, disk Disk, log zerolog.Logger) {
	r := reclaimer{disk: disk, log: log, highest: math.MaxInt64}
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(reclaimInterval):
		}
		r.groups = groups()
		for i, g := range r.groups {
			if i == len(r.applied) {
				r.applied, r.purged = append(r.applied, appliedLog{}), append(r.purged, 0)
			}
			_, index := g.Store.Position()
			r.applied[i].add(index)
			g.boundHistory(ctx)
		}
		if keep, due := r.due(); due {
			r.round(ctx, keep)
		}
		r.report()
	}
}

// due reports whether a round should start, and how many bytes each group may then keep.
//
// Rounds start before writes are rejected, while the compactions of the stores still fit above the
// mark. Then a round is only repeated after more space has been used.
func (r *reclaimer) due() (keep int64, due bool) {
	free, mark := r.disk.Free()
	groups := int64(len(r.groups))
	r.highest = max(r.highest, free)
	if free < mark {
		return mark / fullDivisor / groups, time.Now().After(r.rested)
	}
	if free > r.highest-mark/shortDivisor {
		return 0, false
	}
	return mark / shortDivisor / groups, SpareBytes(r.disk, r.groups) < 0
}

// SpareBytes returns how much more may be written before the disk is short of space.
func SpareBytes(disk Disk, groups []*Group) int64 {
	free, mark := disk.Free()
	spare := free - mark - mark/2
	for _, g := range groups {
		spare -= g.Store.CompactionBytes()
	}
	return spare
}

// round shrinks each raft log and each history to about keep bytes. The logs come first, because
// they make room for the compactions of the stores.
func (r *reclaimer) round(ctx context.Context, keep int64) {
	start := time.Now()
	before, _ := r.disk.Free()
	if err := r.shrinkLogs(ctx, max(keep, leastLogBytes)); err != nil && ctx.Err() == nil {
		r.log.Debug().Err(err).Msg("the raft log is not cut yet")
	}
	for _, g := range r.groups {
		dropped, err := g.Store.Reclaim(store.ReclaimOptions{HistoryBytes: keep, MaxIndex: maxDropped(ctx, g), Stop: ctx.Done()})
		r.events += dropped
		if err != nil { // a store that has failed halts the member
			g.log.Debug().Err(err).Msg("no space is reclaimed from the store")
		}
	}
	free, _ := r.disk.Free()
	took := time.Since(start)
	r.highest, r.rested = free, time.Now().Add(min(max(restFactor*took, leastRest), mostRest))
	r.log.Debug().Int64("before", before).Int64("free", free).Dur("took", took).Msg("space was reclaimed")
}

// maxDropped returns the highest index whose event may be dropped from g's history.
func maxDropped(ctx context.Context, g *Group) uint64 {
	if g.droppable == nil {
		return math.MaxUint64
	}
	ctx, cancel := context.WithTimeout(ctx, tickTimeout)
	defer cancel()
	return g.droppable(ctx)
}

// shrinkLogs cuts the raft logs down to their last keep bytes, and removes the rest from the disk.
func (r *reclaimer) shrinkLogs(ctx context.Context, keep int64) error {
	firsts := make([]uint64, len(r.groups))
	var kept int64
	for i, g := range r.groups {
		cut, err := g.cutLog(ctx, r.applied[i].oldest(), keep)
		if err != nil {
			return err
		}
		firsts[i], kept, r.entries = cut.first, kept+cut.keptBytes, r.entries+cut.dropped
	}
	for i, g := range r.groups {
		if firsts[i] <= max(r.purged[i], 1) || kept > r.disk.Room() {
			continue
		}
		if err := g.Host.Purge(ctx, g.Shard, firsts[i]); err != nil {
			return err
		}
		r.purged[i] = firsts[i]
	}
	return nil
}

// report logs what was dropped since its last line.
func (r *reclaimer) report() {
	if r.events+r.entries == 0 || time.Since(r.reported) < reportInterval {
		return
	}
	var oldest uint64
	for _, g := range r.groups {
		if g.Kind == groupid.TreeKind { // other groups count in their own way
			_, index := g.Store.HistorySize()
			oldest = max(oldest, index)
		}
	}
	free, mark := r.disk.Free()
	r.log.Warn().Int("events", r.events).Int("entries", r.entries).Uint64("oldestIndex", oldest).Int64("free", free).Int64("needed", mark).
		Msg("disk space is short: old events of the history and entries of the raft log were dropped")
	r.events, r.entries, r.reported = 0, 0, time.Now()
}

// appliedLog remembers the raft index that a group had applied at each of the last ticks.
type appliedLog struct {
	indexes [laggingTicks]uint64
	next    int
}

func (a *appliedLog) add(index uint64) {
	a.indexes[a.next], a.next = index, (a.next+1)%laggingTicks
}

func (a *appliedLog) oldest() uint64 { return a.indexes[a.next] }
