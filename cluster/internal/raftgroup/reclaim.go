package raftgroup

import (
	"context"
	"math"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/util/beat"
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

	// The pause after a round that has freed little is restFactor times its duration, within these bounds.
	restFactor = 3
	leastRest  = time.Second
	mostRest   = 15 * time.Second

	// followUpTime is how long rounds go on after space was short. They free only garbage, such as the rest
	// of a large delete whose first part has ended the shortage.
	followUpTime = time.Minute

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

	highest   int64     // most free bytes since the raft logs were last cut
	rested    time.Time // end of the pause after the last round
	lastShort time.Time // when space was last found short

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
		r.step(ctx)
		r.report()
	}
}

// step runs a round if one is due.
//
// Rounds start before writes are rejected, while the compactions of the stores still fit above the
// mark. Then the raft logs are cut again only after more space has been used. The stores cannot wait
// for that, because a delete makes garbage without using space.
func (r *reclaimer) step(ctx context.Context) {
	free, mark := r.disk.Free()
	groups, rested := int64(len(r.groups)), time.Now().After(r.rested)
	r.highest = max(r.highest, free)
	used, wasShort := free <= r.highest-mark/shortDivisor, time.Since(r.lastShort) < followUpTime
	switch {
	case free < mark:
		if rested {
			r.round(ctx, mark/fullDivisor/groups, true)
		}
		r.lastShort = time.Now()
	case (used || wasShort && rested) && SpareBytes(r.disk, r.groups) < 0:
		r.round(ctx, mark/shortDivisor/groups, used)
		r.lastShort = time.Now()
	case wasShort && rested:
		r.round(ctx, math.MaxInt64, false)
	}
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

// HistoryRoom returns the bytes that the history of each group may keep with the present free space.
func HistoryRoom(disk Disk, groups []*Group) int64 {
	switch free, mark := disk.Free(); {
	case free < mark:
		return mark / fullDivisor / int64(len(groups))
	case SpareBytes(disk, groups) < 0:
		return mark / shortDivisor / int64(len(groups))
	}
	return math.MaxInt64
}

// round shrinks each history, and with cutLogs each raft log, to about keep bytes. The logs come first,
// because they make room for the compactions of the stores, and may spare the histories.
func (r *reclaimer) round(ctx context.Context, keep int64, cutLogs bool) {
	start := time.Now()
	before, _ := r.disk.Free()
	if cutLogs {
		if err := r.shrinkLogs(ctx, max(keep, leastLogBytes)); err != nil && ctx.Err() == nil {
			r.log.Debug().Err(err).Msg("the raft log is not cut yet")
		}
		keep = max(keep, HistoryRoom(r.disk, r.groups))
	}
	for _, g := range r.groups {
		dropped, err := g.Store.Reclaim(store.ReclaimOptions{HistoryBytes: keep, MaxIndex: maxDropped(ctx, g), Stop: ctx.Done()})
		r.events += dropped
		if err != nil { // a store that has failed halts the member
			g.log.Debug().Err(err).Msg("no space is reclaimed from the store")
		}
	}
	free, mark := r.disk.Free()
	took := time.Since(start)
	if cutLogs {
		r.highest = free
	}
	rest := leastRest
	if free-before < mark/shortDivisor {
		rest = min(max(restFactor*took, leastRest), mostRest)
	}
	r.rested = time.Now().Add(rest)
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
		if g.streaming.Load() { // the cut would wait for the snapshot
			kept += g.LogBytesAfter(0)
			continue
		}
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
