package cluster

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/leadership"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

// Member is one server of the cluster, as /v2/members shows it.
type Member = membership.Member

// Errors of membership changes, other than ErrTimeout and ErrStopped. Compare with errors.Is.
var (
	// ErrPeerURLExists means that another member has one of the peer URLs.
	ErrPeerURLExists = membership.ErrPeerURLExists
	// ErrIDExists means that a current or former member has the id.
	ErrIDExists = membership.ErrIDExists
	// ErrNoMember means that no member has ever had the id.
	ErrNoMember = membership.ErrNoMember
	// ErrMemberRemoved means that the member was removed. Its id is never used again.
	ErrMemberRemoved = membership.ErrMemberRemoved
	// ErrChangePending means that another membership change is still in progress.
	ErrChangePending = membership.ErrChangePending
	// ErrNotLearner means that the member to be promoted votes already.
	ErrNotLearner = membership.ErrNotLearner
	// ErrLearnerNotReady means that the learner has not started, cannot be reached, or is behind.
	ErrLearnerNotReady = membership.ErrLearnerNotReady
	// ErrTooManyLearners means that the cluster has Config.MaxLearners of them.
	ErrTooManyLearners = membership.ErrTooManyLearners
	// ErrLearnersUnsupported means that the cluster's version is too low for learners.
	ErrLearnersUnsupported = membership.ErrLearnersUnsupported
)

// ErrExpelled is returned by Open for a member that was removed from its cluster.
var ErrExpelled = membership.ErrExpelled

// ErrReplaced comes with ErrExpelled if no operator has removed the member: a process without data has taken its place.
var ErrReplaced = peer.ErrReplaced

// UnsafeChangeError rejects a membership change that would cost the cluster its quorum.
type UnsafeChangeError = membership.UnsafeChangeError

// UnfinishedError means that a membership change is committed, but some groups had not applied it
// when the request timed out. The change continues in the background.
type UnfinishedError = membership.UnfinishedError

// MemberID computes the id of an initial member from its peer URLs and the cluster token, as etcd does
// (docs/internals/v2-contract.md §4.1).
func MemberID(peerURLs []string, token string) uint64 {
	return membership.MemberID(slices.Sorted(slices.Values(peerURLs)), token)
}

// Members lists the members by ascending id, from the local table. One that is being removed is listed until
// no group needs it.
func (n *Node) Members() []Member {
	members := n.members.State.AllMembers()
	if n.parts.Life.IsRemoved() { // its own table never shows the last step
		return slices.DeleteFunc(members, func(m Member) bool { return m.ID == n.members.Identity.MemberID })
	}
	return members
}

// CurrentMembers is Members with every change that was committed before the call. It needs a quorum.
func (n *Node) CurrentMembers(ctx context.Context) ([]Member, error) {
	if err := n.groups.Meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return n.Members(), nil
}

// Leader returns the member that leads the first key group, which is the whole
// key space unless there are several.
func (n *Node) Leader() (Member, bool) {
	leader, _, _ := n.keys.Groups[0].Leader()
	r, ok := n.members.State.Record(leader)
	return r.Member, ok
}

// AddMember adds a member that will serve peers at urls, and returns when every group is ready for
// it. The member counts for quorums only after it has started and caught up.
func (n *Node) AddMember(ctx context.Context, urls PeerURLs) (Member, error) {
	return n.members.Add(ctx, urls)
}

// AddLearner is like AddMember, but the member neither votes nor leads until PromoteMember. It serves
// clients like any other.
func (n *Node) AddLearner(ctx context.Context, urls PeerURLs) (Member, error) {
	return n.members.AddLearner(ctx, urls)
}

// PromoteMember makes a learner a voter, and returns when it votes in every group.
func (n *Node) PromoteMember(ctx context.Context, id uint64) error { return n.members.Promote(ctx, id) }

// RemoveMember removes a member permanently, and returns when no group has a replica on it. The
// member then stops by itself.
func (n *Node) RemoveMember(ctx context.Context, id uint64) error { return n.members.Remove(ctx, id) }

// UpdateMember replaces the peer URLs of a member, which may then be restarted at the new ones.
func (n *Node) UpdateMember(ctx context.Context, id uint64, urls PeerURLs) error {
	return n.members.Update(ctx, id, urls)
}

// Reasons for which MoveLeader rejects.
var (
	// ErrNotLeader means that another member leads.
	ErrNotLeader = leadership.ErrNotLeader
	// ErrBadTransferee means that the target is no member, is a learner, or does not run.
	ErrBadTransferee = leadership.ErrBadTransferee
)

// MoveLeader makes target the leader of the v3 group, or of the first key group while there is none.
// This member must lead that group. Operators call it before they stop a member, so the other groups
// that this member leads go to target too. It returns when all have moved.
func (n *Node) MoveLeader(ctx context.Context, target uint64) error {
	return n.parts.Mover.Move(ctx, target)
}
