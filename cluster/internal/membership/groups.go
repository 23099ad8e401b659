package membership

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/formats"
)

// This file has the table's list of groups, and the rule by which it grows.

// AddedGroup is a group that the cluster has gained.
type AddedGroup struct {
	groupid.Entry
	Founders []uint64 `json:"founders"` // its initial voters; other members begin as learners
	Replicas []uint64 `json:"replicas"` // as in Table.Replicas
}

// groups lists all groups of the cluster.
func (t *Table) groups() []groupid.Entry {
	list := groupid.Bootstrapped(len(t.Replicas))
	for _, g := range t.Added {
		list = append(list, g.Entry)
	}
	return list
}

// HasGroup reports whether the cluster has gained a group of a kind.
func (t *Table) HasGroup(kind groupid.Kind) bool {
	return slices.ContainsFunc(t.Added, func(g AddedGroup) bool { return g.Kind == kind })
}

// replicasOf lists the members that should hold a replica of a group. It is empty for an unknown one.
func (t *Table) replicasOf(group groupid.Entry) (ids []uint64) {
	switch group.Kind {
	case groupid.MetaKind:
		for _, m := range t.members() {
			ids = append(ids, m.ID)
		}
	case groupid.TreeKind:
		ids = t.Replicas[group.Number()]
	default:
		if i := slices.IndexFunc(t.Added, func(g AddedGroup) bool { return g.Entry == group }); i >= 0 {
			ids = t.Added[i].Replicas
		}
	}
	return ids
}

// editReplicas replaces the replicas of every group but the meta group. edit gets a copy.
func (t *Table) editReplicas(edit func(ids []uint64) []uint64) {
	for i, ids := range t.Replicas {
		t.Replicas[i] = edit(slices.Clone(ids))
	}
	for i, g := range t.Added {
		t.Added[i].Replicas = edit(slices.Clone(g.Replicas))
	}
}

// addGroup adds the group of a kind, unless the cluster has it. The voters that have started are its
// initial members, so it has a quorum whenever the other groups have one.
func (t *Table) addGroup(cmd *command) result {
	switch needed := max(cmd.Version, formats.ClusterGroups); {
	case t.HasGroup(cmd.Kind):
		return result{status: done}
	case t.ClusterVersion() < needed:
		return result{status: versionTooLow, reason: fmt.Sprintf("the group %s needs cluster version %d", cmd.Kind, needed)}
	case t.Change != nil:
		return result{status: changePending, reason: t.describeChange()}
	}
	g := AddedGroup{Entry: groupid.Added(cmd.Kind, len(t.Added)), Replicas: slices.Sorted(maps.Keys(t.Members))}
	for _, id := range g.Replicas {
		if r := t.Members[id]; r.Started() && !r.IsLearner {
			g.Founders = append(g.Founders, id)
		}
	}
	t.Added = append(t.Added, g)
	return result{status: done}
}

// AddGroup adds the group of a kind that clusters have from version since on. The caller must have
// seen that version, because older members do not know the command.
func (m *Manager) AddGroup(ctx context.Context, kind groupid.Kind, since int) error {
	_, err := m.propose(ctx, &command{Op: opAddGroup, Kind: kind, Version: since})
	return err
}

// pendingGroups returns the names of the groups that have not applied the change in progress.
func (t *Table) pendingGroups() (names []string) {
	for _, g := range t.groups() {
		if slices.Contains(t.Change.Pending, g.Shard) {
			names = append(names, g.Name())
		}
	}
	return names
}
