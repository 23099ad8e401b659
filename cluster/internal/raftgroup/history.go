package raftgroup

import (
	"context"
	"math"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/store"
)

// A snapshot carries the history. A member that gets one needs room for its old store, the received file
// and the new store, beside its raft log and its reserve. So the history is bounded in bytes.

const (
	diskShare = 16 // how many times the histories of all key groups fit on the disk
	roomShare = 8  // and a history into the largest snapshot that a member with too little room can take

	// leastRoom is the room below which a member's disk is simply full. Nobody gives up history for it.
	leastRoom = 16 << 20
)

// HistoryBytes returns the limit for the history of one key group on a disk of size bytes.
func HistoryBytes(keyGroups int, size uint64) int64 {
	return int64(size / diskShare / uint64(keyGroups))
}

// history holds the bounds of a group's history.
type history struct {
	limit   int64
	enforce func(limit int64, maxIndex func() uint64, stop <-chan struct{}) (dropped int, err error) // may be nil
	shrink  chan int64                                                                               // bytes that one Reclaim is to keep
	sampler zerolog.Sampler
}

func newHistory(limit int64, enforce func(int64, func() uint64, <-chan struct{}) (int, error)) history {
	return history{limit, enforce, make(chan int64, 1), &zerolog.BurstSampler{Burst: 1, Period: time.Minute}}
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

// boundHistory serves FitSnapshot and FreeGarbage, and keeps the history within its limit.
func (g *Group) boundHistory(ctx context.Context) {
	var dropped int
	var err error
	keep := g.history.limit
	select {
	case keep = <-g.history.shrink:
		dropped, err = g.Store.Reclaim(store.ReclaimOptions{HistoryBytes: keep, MaxIndex: maxDropped(ctx, g), Stop: ctx.Done()})
	default:
		if g.history.enforce != nil && keep > 0 {
			dropped, err = g.history.enforce(keep, func() uint64 { return maxDropped(ctx, g) }, ctx.Done())
		}
	}
	if err != nil { // a store that has failed halts the member
		g.log.Debug().Err(err).Msg("the history is not cut yet")
	}
	if dropped > 0 && g.history.sampler.Sample(zerolog.WarnLevel) {
		_, oldest := g.Store.HistorySize()
		g.log.Warn().Int64("limit", keep).Uint64("oldestIndex", oldest).Msg("the history has reached its limit in bytes: old events were dropped")
	}
}
