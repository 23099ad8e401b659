package datadir

import (
	"fmt"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// AddedGroup is a group that the cluster has gained, and of which the directory holds a replica.
type AddedGroup struct {
	groupid.Entry
	Founders []uint64 `json:"founders"`          // its initial voters
	Started  bool     `json:"started,omitempty"` // as Identity.Started, for this replica
}

// Replica says how this member's replica of a group of any kind begins.
type Replica struct {
	groupid.Entry
	Founders []uint64 // the initial voters of the group
	Joined   bool     // the member is not one of them, and began as a learner
	Started  bool     // the replica has run, so a missing log or store is a loss
	Lineage  string   // names the state that the group's log continues
}

// CheckKind returns an error unless this build can open the replica's store. It wraps strictjson.ErrNotUnderstood.
func (r Replica) CheckKind() error {
	if r.Kind != groupid.TreeKind && r.Kind != groupid.V3Kind {
		return strictjson.NotUnderstood(fmt.Errorf("the kind of group %q is unknown", r.Kind))
	}
	return nil
}

// Replicas lists the replicas in the directory: of the meta group, of the key groups by number, and
// of the added groups.
func (id *Identity) Replicas() []Replica {
	var list []Replica
	founders := id.InitialMemberIDs()
	for _, e := range groupid.Bootstrapped(id.Groups) {
		list = append(list, Replica{Entry: e, Founders: founders, Joined: id.Joined, Started: id.Started, Lineage: id.Lineage})
	}
	for _, g := range id.Added {
		list = append(list, id.AddedReplica(g))
	}
	return list
}

// MetaReplica returns the replica of the meta group.
func (id *Identity) MetaReplica() Replica { return id.Replicas()[0] }

// StoreReplicas is Replicas without the meta group, which has no store.
func (id *Identity) StoreReplicas() []Replica { return id.Replicas()[1:] }

// AddedReplica returns the replica of an added group. Such a group begins empty, unless a recovery has
// taken it over.
func (id *Identity) AddedReplica(g AddedGroup) Replica {
	r := Replica{Entry: g.Entry, Founders: g.Founders, Joined: !slices.Contains(g.Founders, id.MemberID), Started: g.Started}
	if slices.Contains(id.Inherited, g.Kind) {
		r.Lineage = id.Lineage
	}
	return r
}

// InitialMemberIDs returns the ids of Members.
func (id *Identity) InitialMemberIDs() []uint64 {
	ids := make([]uint64, len(id.Members))
	for i, m := range id.Members {
		ids[i] = m.ID
	}
	return ids
}
