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
	members, join, err := h.initialMembers(MetaShard)
	if err != nil {
		return err
	}
	if err := h.StartReplica(members, join, machine, h.cfg.replicaConfig(MetaShard)); err != nil {
		return fmt.Errorf("cluster: start the meta group: %w", err)
	}
	return nil
}

// StartKeyGroup starts this member's replica of a key group. The caller must have checked that the
// log continues the state machine's data.
func (h *Host) StartKeyGroup(group int, machine sm.CreateOnDiskStateMachineFunc) error {
	shard := KeyShard(group)
	members, join, err := h.initialMembers(shard)
	if err != nil {
		return err
	}
	if err := h.StartOnDiskReplica(members, join, machine, h.cfg.replicaConfig(shard)); err != nil {
		return fmt.Errorf("cluster: start group %d: %w", group, err)
	}
	return nil
}

// initialMembers returns how a replica starts: with the founders as members, by joining, or with
// neither if it has run before.
func (h *Host) initialMembers(shard uint64) (members map[uint64]dragonboat.Target, join bool, err error) {
	if exists, err := h.hasLog(shard); exists || err != nil {
		return nil, false, err
	}
	if h.cfg.Identity.Joined {
		return nil, true, nil
	}
	members = make(map[uint64]dragonboat.Target)
	for _, m := range h.cfg.Identity.Members {
		members[m.ID] = peer.Target(m.ID)
	}
	return members, false, nil
}

// hasLog reports whether a group has a log. A missing log is an error if the member has run before.
func (h *Host) hasLog(shard uint64) (bool, error) {
	exists := h.HasNodeInfo(shard, h.cfg.Identity.MemberID)
	if !exists && h.cfg.Identity.Started {
		return false, fmt.Errorf("cluster: the raft log in %s is gone; %s", h.cfg.DataDir, datadir.LossAdvice)
	}
	return exists, nil
}
