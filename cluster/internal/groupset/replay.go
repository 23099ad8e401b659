package groupset

import (
	"sync/atomic"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
)

// replay tracks a restart up to the point where the member has applied all that its logs call committed.
// Dragonboat tells that only through a ReadIndex, which needs a quorum.
type replay struct {
	// served says that the member has served before this start. Until then its users may be missing: a
	// restored member gets them through the log.
	served   bool
	metaEnd  uint64 // see lastCommitted
	metaDone atomic.Uint64
}

// lastCommitted returns the index of the last committed entry that a state machine sees, or 0 if it has none.
func lastCommitted(log *raftlog.Log) (last uint64, err error) {
	for at := log.Commit; at >= max(log.First, 1) && last == 0 && err == nil; at-- {
		err = log.Scan(at, at, func(index uint64, _ []byte) error { last = index; return nil })
	}
	return last, err
}

// metaMachine notes the start's log of the meta group, and returns a state machine that counts its way through it.
func (s *Set) metaMachine() (sm.CreateStateMachineFunc, error) {
	log, err := s.Host.ReadLog(s.Dir.Identity.MetaReplica())
	if err != nil {
		return nil, err
	}
	s.replay.served = s.Dir.Identity.Published
	s.replay.metaEnd, err = lastCommitted(log)
	create := s.Members.State.HaltingStateMachine(s.halt)
	return func(shard, id uint64) sm.IStateMachine { return countingMachine{create(shard, id), &s.replay.metaDone} }, err
}

// countingMachine records the index of the last entry that it has applied.
type countingMachine struct {
	sm.IStateMachine
	applied *atomic.Uint64
}

func (m countingMachine) Update(e sm.Entry) (sm.Result, error) {
	result, err := m.IStateMachine.Update(e)
	if err == nil {
		m.applied.Store(e.Index)
	}
	return result, err
}

// Replayed reports whether the member's keys and users have all that it knew to be committed when it started.
func (s *Set) Replayed() bool {
	if s.Life.Reached(lifecycle.Serving) {
		return true
	}
	// A replica has no voters until it has loaded its snapshot.
	if !s.replay.served || len(s.Meta.Voters()) == 0 || s.replay.metaDone.Load() < s.replay.metaEnd {
		return false
	}
	groups, _ := s.Running()
	for _, g := range groups {
		if _, applied := g.Store.Position(); applied < g.replayEnd {
			return false
		}
	}
	return true
}
