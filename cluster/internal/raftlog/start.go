package raftlog

import (
	"fmt"

	"github.com/lni/dragonboat/v4"
	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
)

// StartMetaGroup starts this member's replica of the meta group.
func (h *Host) StartMetaGroup(machine sm.CreateStateMachineFunc) error {
	r := h.cfg.Identity.MetaReplica()
	members, join, err := h.initialMembers(r)
	if err != nil {
		return err
	}
	if err := h.raft.StartReplica(members, join, machine, h.cfg.replicaConfig(r)); err != nil {
		return fmt.Errorf("cluster: start the meta group: %w", err)
	}
	return nil
}

// StartGroup starts this member's replica of a group with a store, if check accepts its log: that log
// must continue the state machine's data. It may be called while other replicas run, or Close does.
//
// The state machine does not see the entries that its store already has. skipped gets their sizes instead, in order and
// before any later entry is applied. It may get an entry twice.
func (h *Host) StartGroup(r datadir.Replica, check func(*Log) error, machine sm.CreateOnDiskStateMachineFunc, skipped func(index uint64, size int)) error {
	return h.call(func() error {
		log, err := h.ReadLog(r)
		if err != nil {
			return err
		}
		if err := check(log); err != nil {
			return err
		}
		members, join, err := h.initialMembers(r)
		if err != nil {
			return err
		}
		cfg := h.cfg.replicaConfig(r)
		cfg.SnapshotEntries = 0 // package raftgroup cuts this log
		// A replica that starts from a snapshot, or installs one, cannot read the entries before it. Keep none of them.
		cfg.CompactionOverhead = 0
		if last := min(h.cfg.Applied(r.Shard), log.Commit); log.Exists && last >= log.First {
			h.replay.replays.Store(r.Shard, replay{last, skipped})
		}
		if err := h.raft.StartOnDiskReplica(members, join, machine, cfg); err != nil {
			return fmt.Errorf("cluster: start group %s: %w", r.Name(), err)
		}
		return nil
	})
}

// initialMembers returns how a replica starts: with the initial members as members, by joining, or with
// neither if it has run before.
func (h *Host) initialMembers(r datadir.Replica) (members map[uint64]dragonboat.Target, join bool, err error) {
	if exists, err := h.hasLog(r); exists || err != nil {
		return nil, false, err
	}
	if r.Joined {
		return nil, true, nil
	}
	members = make(map[uint64]dragonboat.Target)
	for _, id := range r.Founders {
		members[id] = peer.Target(id)
	}
	return members, false, nil
}

// hasLog reports whether a replica has a log. A missing log is an error if it has run before.
func (h *Host) hasLog(r datadir.Replica) (bool, error) {
	exists := h.raft.HasNodeInfo(r.Shard, h.cfg.Identity.MemberID)
	if !exists && r.Started {
		if err := h.log.checkEmptied(r.Shard); err != nil {
			return false, h.damaged("the raft log of group "+r.Name(), err)
		}
		return false, fmt.Errorf("cluster: the raft log in %s is gone; %s", h.cfg.DataDir, datadir.LossAdvice)
	}
	return exists, nil
}
