package raftgroup

import (
	"context"
	"math"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/store"
)

// A snapshot carries the history. A member that gets one needs room for its old store, the received file
// and the new store, beside its raft log and its reserve. So the history is bounded in bytes, but only when
// the stores need that room: a delete moves keys into the history, which undoes it, and makes no snapshot larger.

const (
	diskShare  = 16 // how many times the histories of all key groups fit on the disk
	storeShare = 4  // and all stores, before their histories are bounded
	roomShare  = 8  // and a history into the largest snapshot that a member with too little room can take

	// leastRoom is the room below which a member's disk is simply full. Nobody gives up history for it.
	leastRoom = 16 << 20
)

// HistoryBytes returns the limit for the history of one key group on a disk of size bytes.
func HistoryBytes(keyGroups int, size uint64) int64 {
	return int64(size / diskShare / uint64(keyGroups))
}

// StoresBytes returns the size up to which all stores together keep their histories, on a disk of size bytes.
func StoresBytes(size, lowWater uint64) int64 { return int64((size - 2*lowWater) / storeShare) }

// history holds the bounds of a group's history.
type history struct {
	limit   int64
	enforce func(limit int64, maxIndex func() uint64, stop <-chan struct{}) (dropped int, err error) // may be nil
	shrink  chan int64                                                                               // bytes that one Reclaim is to keep
	sampler zerolog.Sampler

	excess func() int64
	spared bool // it is above its limit, and the stores have room
}

func newHistory(limit int64, excess func() int64, enforce func(int64, func() uint64, <-chan struct{}) (int, error)) history {
	return history{limit, enforce, make(chan int64, 1), &zerolog.BurstSampler{Burst: 1, Period: time.Minute}, excess, false}
}

// FitSnapshot soon cuts the history, for a member that can take a snapshot of only room bytes.
func (g *Group) FitSnapshot(room int64) {
	if room >= leastRoom {
		g.requestReclaim(room / roomShare)
	}
}

// FreeGarbage soon gives the disk space of obsolete versions back. It keeps the history.
func (g *Group) FreeGarbage() { g.requestReclaim(math.MaxInt64) }

func (g *Group) requestReclaim(keep int64) {
	select {
	case g.history.shrink <- keep:
	default: // the next snapshot that does not fit asks again
	}
}

// limitHistory cuts the history to its limit if the stores are too large. Both sizes are costly to measure, so only
// the size that last spared the history is watched.
func (g *Group) limitHistory(ctx context.Context) (dropped int, err error) {
	h := &g.history
	if h.spared = h.spared && h.excess() <= 0; h.spared || h.enforce == nil || h.limit == 0 {
		return 0, nil
	}
	return h.enforce(h.limit, func() uint64 {
		if h.spared = h.excess() <= 0; h.spared {
			return 0
		}
		return maxDropped(ctx, g)
	}, ctx.Done())
}

// boundHistory serves FitSnapshot and FreeGarbage, and keeps the history within its limit.
func (g *Group) boundHistory(ctx context.Context) {
	var dropped int
	var err error
	keep := g.history.limit
	select {
	case keep = <-g.history.shrink:
		dropped, err = g.Store.Reclaim(store.ReclaimOptions{HistoryBytes: keep, MaxIndex: maxDropped(ctx, g), Stop: ctx.Done()})
	default:
		dropped, err = g.limitHistory(ctx)
	}
	if err != nil { // a store that has failed halts the member
		g.log.Debug().Err(err).Msg("the history is not cut yet")
	}
	if dropped > 0 && g.history.sampler.Sample(zerolog.WarnLevel) {
		_, oldest := g.Store.HistorySize()
		g.log.Warn().Int64("limit", keep).Uint64("oldestIndex", oldest).Msg("the history has reached its limit in bytes: old events were dropped")
	}
}
