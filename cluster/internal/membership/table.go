package membership

import (
	"fmt"
	"maps"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
)

// Table is the replicated state of the meta group. It describes the desired membership; the
// Reconcilers make the raft groups match it.
//
// Commands replace the lists of ids and URLs, Change and the auth tables instead of modifying them, so
// readers may keep those without a lock.
type Table struct {
	Members map[uint64]Record `json:"members"`
	// Replicas lists, for each key group, the members that hold a replica. Code must not assume
	// that these are all members (docs/internals/design.md §3).
	Replicas [][]uint64 `json:"replicas"`
	// Removed holds the ids of former members. They are never used again.
	Removed []uint64 `json:"removed,omitempty"`
	// Change is the membership change in progress, or nil. There is at most one at a time.
	Change *change `json:"change,omitempty"`
	// Auth holds the users and roles of the v2 API. It is nil before their first change.
	Auth *v2auth.Table `json:"auth,omitempty"`
	// V3Auth is the same for the v3 API. It is nil below cluster version 2.
	V3Auth *v3auth.Table `json:"flatAuth,omitempty"`
	// AuthNonces identifies the latest changes of both, newest first.
	AuthNonces []uint64 `json:"authNonces,omitempty"`
	// Version is 0 until the cluster's version first rises. Use ClusterVersion.
	Version int `json:"version,omitempty"`
	// Added lists the groups that the cluster has gained, in that order.
	Added []AddedGroup `json:"added,omitempty"`
	// ClaimsV3 says that /version names etcd 3. See noteStart.
	ClaimsV3 bool `json:"claimsV3,omitempty"`
	// FirstNumber is where a restored cluster has begun (package startindex), 1 if the restore has numbered it, and otherwise 0.
	FirstNumber uint64 `json:"firstNumber,omitempty"`
}

// change is the addition or removal of a member, until all groups have applied it.
type change struct {
	ID      uint64   `json:"id"` // log index of the command
	Member  uint64   `json:"member,string"`
	Remove  bool     `json:"remove,omitempty"`
	Pending []uint64 `json:"left"` // shards that have not applied it
}

// apply executes a decoded command at a log index. It is deterministic.
func (t *Table) apply(cmd *command, index uint64) result {
	switch cmd.Op {
	case opPublish:
		return t.publish(cmd)
	case opAdd, opAddLearner:
		return t.add(cmd, index)
	case opPromote:
		return t.promote(cmd)
	case opRemove:
		return t.remove(cmd, index)
	case opUpdate:
		return t.update(cmd)
	case opClaim:
		return t.claim(cmd)
	case opReached:
		return t.reached(cmd)
	case opAuthChange:
		return t.changeAuth(cmd)
	case opAuthSeen:
		return t.confirmAuth(cmd)
	case opAuthSeed:
		return t.seedAuth(cmd)
	case opV3AuthChange, opV3AuthSeed:
		return t.applyV3Auth(cmd)
	case opRenumber:
		return t.renumber(cmd)
	case opRaise:
		return t.raise(cmd)
	case opAddGroup:
		return t.addGroup(cmd)
	}
	panic("membership: decodeCommand has passed the operation " + cmd.Op)
}

// find returns a member that is not being removed, or the reason why there is none.
func (t *Table) find(id uint64) (Record, status) {
	r, ok := t.Members[id]
	switch {
	case ok && !r.Leaving:
		return r, done
	case ok || slices.Contains(t.Removed, id):
		return r, memberRemoved
	}
	return r, noMember
}

// publish records a start of a member. It rejects a data directory that was replaced or rolled
// back, because raft would rely on votes and entries that the member has lost.
func (t *Table) publish(cmd *command) result {
	r, st := t.find(cmd.ID)
	if st == done {
		st = r.checkDataDir(cmd.Instance, cmd.Boots)
	}
	if st == done && cmd.Boots == r.Boots && r.ProcessNonce != cmd.Nonce {
		st = rolledBack // two starts with the same boot count
	}
	if st != done {
		return result{status: st}
	}
	r.Name, r.ClientURLs = cmd.Name, cmd.ClientURLs
	r.Instance, r.Boots, r.ProcessNonce = cmd.Instance, cmd.Boots, cmd.Nonce
	t.Members[cmd.ID] = r
	t.noteStart(cmd)
	return result{status: done}
}

// claim binds a member to the first data directory that asks for it.
func (t *Table) claim(cmd *command) result {
	r, st := t.find(cmd.ID)
	if st == done {
		st = r.checkDataDir(cmd.Instance, r.Boots)
	}
	if st != done {
		return result{status: st}
	}
	r.Instance = cmd.Instance
	t.Members[cmd.ID] = r
	return result{status: done}
}

// add begins the addition of a member. With cmd.Strict the started voters must remain a quorum,
// except that a single member may always add a second one.
func (t *Table) add(cmd *command, index uint64) result {
	if r, ok := t.Members[cmd.ID]; ok && r.AddNonce == cmd.Nonce {
		return result{status: done, change: t.changeOf(cmd.ID)} // sent twice
	}
	if t.peerURLsTaken(cmd.PeerURLs, 0) {
		return result{status: peerURLTaken}
	}
	if _, ok := t.Members[cmd.ID]; ok || slices.Contains(t.Removed, cmd.ID) {
		return result{status: idTaken}
	}
	if t.Change != nil {
		return result{status: changePending, reason: t.describeChange()}
	}
	learner := cmd.Op == opAddLearner
	if st := t.checkLearnerAdd(cmd); learner && st != done {
		return result{status: st}
	}
	started, all := t.count(0)
	if quorum := (all+1)/2 + 1; cmd.Strict && !learner && started < quorum && (started != 1 || all != 1) {
		return result{status: unsafeChange, reason: fmt.Sprintf(
			"adding a member would make %d of which %d have started, fewer than the quorum of %d; start the added members first or remove them",
			all+1, started, quorum)}
	}
	t.Members[cmd.ID] = Record{Member: Member{ID: cmd.ID, PeerURLs: cmd.PeerURLs, IsLearner: learner}, AddNonce: cmd.Nonce}
	t.editReplicas(func(ids []uint64) []uint64 { return append(ids, cmd.ID) })
	t.begin(cmd.ID, index, false)
	return result{status: done, change: index}
}

// remove begins the removal of a member. Its record stays until all groups have dropped it.
func (t *Table) remove(cmd *command, index uint64) result {
	if c := t.Change; c != nil && c.Remove && c.Member == cmd.ID {
		return result{status: done, change: c.ID} // this removal is already in progress
	}
	r, st := t.find(cmd.ID)
	if st != done {
		return result{status: st}
	}
	if t.Change != nil {
		return result{status: changePending, reason: t.describeChange()}
	}
	if reason := t.unsafeToRemove(&r, cmd.Strict); reason != "" {
		return result{status: unsafeChange, reason: reason}
	}
	r.Leaving = true
	t.Members[cmd.ID] = r
	t.editReplicas(func(ids []uint64) []uint64 {
		return slices.DeleteFunc(ids, func(id uint64) bool { return id == cmd.ID })
	})
	t.begin(cmd.ID, index, true)
	return result{status: done, change: index}
}

// unsafeToRemove returns the reason why a member must not be removed, or "". One started voter must remain to
// carry out the removal. Only the entries of releases up to 0.6.0 are strict; see Manager.checkRemoval.
func (t *Table) unsafeToRemove(r *Record, strict bool) string {
	started, all := t.count(r.ID)
	switch quorum := all/2 + 1; {
	case r.IsLearner:
	case all == 0 && len(t.Members) > 1:
		return "this is the last member that votes; promote a learner first"
	case all == 0:
		return "this is the last member; to end the cluster stop it and remove its data directory"
	case started == 0:
		return "none of the other members has started; start one first"
	case strict && started < quorum:
		return fmt.Sprintf("%d members would be left of which %d have started, fewer than the quorum of %d; start the others first, or remove those that have not started",
			all, started, quorum)
	}
	return ""
}

func (t *Table) update(cmd *command) result {
	r, st := t.find(cmd.ID)
	if st != done {
		return result{status: st}
	}
	if t.peerURLsTaken(cmd.PeerURLs, cmd.ID) {
		return result{status: peerURLTaken}
	}
	r.PeerURLs = cmd.PeerURLs
	t.Members[cmd.ID] = r
	return result{status: done}
}

// begin sets the change in progress, with all groups pending.
func (t *Table) begin(member, index uint64, remove bool) {
	c := &change{ID: index, Member: member, Remove: remove}
	for _, g := range t.groups() {
		c.Pending = append(c.Pending, g.Shard)
	}
	t.Change = c
}

// reached records that a group has applied the change in progress. The last group completes it.
func (t *Table) reached(cmd *command) result {
	c := t.Change
	if c == nil || c.ID != cmd.Change {
		return result{status: done} // the change is already complete
	}
	pending := slices.DeleteFunc(slices.Clone(c.Pending), func(shard uint64) bool { return shard == cmd.Shard })
	if len(pending) > 0 {
		t.Change = &change{ID: c.ID, Member: c.Member, Remove: c.Remove, Pending: pending}
		return result{status: done}
	}
	t.Change = nil
	if c.Remove {
		delete(t.Members, c.Member)
		t.Removed = append(slices.Clone(t.Removed), c.Member)
	}
	return result{status: done}
}

// changeOf returns the id of the change in progress if it concerns the member, or 0.
func (t *Table) changeOf(member uint64) uint64 {
	if t.Change != nil && t.Change.Member == member {
		return t.Change.ID
	}
	return 0
}

// members lists the members that are not being removed, by ascending id.
func (t *Table) members() []Member {
	out := make([]Member, 0, len(t.Members))
	for _, id := range slices.Sorted(maps.Keys(t.Members)) {
		if r := t.Members[id]; !r.Leaving {
			out = append(out, r.Member)
		}
	}
	return out
}

// count returns how many members have started, and how many there are. It ignores the given member,
// learners, and any member that is being removed.
func (t *Table) count(except uint64) (started, all int) {
	for id, r := range t.Members {
		if r.Leaving || r.IsLearner || id == except {
			continue
		}
		all++
		if r.Started() {
			started++
		}
	}
	return started, all
}

// peerURLsTaken reports whether any member but the given one has one of the URLs.
func (t *Table) peerURLsTaken(urls []string, except uint64) bool {
	for id, r := range t.Members {
		if id == except {
			continue
		}
		for _, u := range r.PeerURLs {
			if slices.Contains(urls, u) {
				return true
			}
		}
	}
	return false
}

// describeChange explains the change in progress to a client whose own change has to wait.
func (t *Table) describeChange() string {
	c, what := t.Change, "addition"
	if c.Remove {
		what = "removal"
	}
	return fmt.Sprintf("the %s of member %x is not through in %s", what, c.Member, t.pendingGroups())
}

// onlyMetaPending reports whether all other groups have applied the change, but not the meta group.
func (c *change) onlyMetaPending() bool { return slices.Equal(c.Pending, []uint64{groupid.MetaShard}) }
