package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
)

// What a member that must not take part as it is hears. Compare with errors.Is.
var (
	// ErrExpelled says that the member was removed from the cluster, for good.
	ErrExpelled = errors.New("cluster: the member has been permanently removed from the cluster")

	errOtherInstance = errors.New("cluster: the member has started before from another data directory, which was wiped or replaced since; " + datadir.RejoinAdvice)
	errRolledBack    = errors.New("cluster: the data directory is an older copy of the member's: it has started since from a newer one; " + datadir.RejoinAdvice)
)

// admit tells whether raft messages may be exchanged with a member that claims c.
//
// A member is known by the instance number of its data directory. One that this
// member has not heard of (it joined while this one was away) shows that it
// knows this one's, as all do that follow the table. Nothing can be asked of one that has never started, nor by one
// that the cluster has not heard of yet: there, whoever comes first is believed.
func (n *Node) admit(member uint64, c *peer.Claim) error {
	if n.meta.removed(member) {
		return fmt.Errorf("%w: %x", peer.ErrExpelled, member)
	}
	r, known := n.meta.record(member)
	switch {
	case r.Instance != 0 && !c.RunsFrom(r.Instance):
		return fmt.Errorf("%w: %w", peer.ErrForeignData, errOtherInstance)
	case c.Boots < r.Boots:
		return fmt.Errorf("%w: %w", peer.ErrForeignData, errRolledBack)
	case !known && !n.toldOf(member) && (n.published.Load() || n.id.Joined) && !c.Knows(n.id.Instance):
		return fmt.Errorf("cluster: %x is not a member of this cluster", member)
	}
	return nil
}

// toldOf reports whether this member was told of another one when it joined.
func (n *Node) toldOf(member uint64) bool {
	return slices.ContainsFunc(n.id.Contacts, func(c datadir.Member) bool { return c.ID == member })
}

// instance returns the instance number that the cluster knows a member by, 0 if it knows none.
func (n *Node) instance(member uint64) uint64 {
	r, _ := n.meta.record(member)
	return r.Instance
}

// refused hears that another member does not want to hear of this one.
func (n *Node) refused(by uint64, err error) {
	switch {
	case errors.Is(err, peer.ErrExpelled):
		n.life.MarkRemoved()
	case errors.Is(err, peer.ErrOtherCluster):
		// Somebody else has moved in where a member was, or founds another cluster: runStrangers tells.
		select {
		case n.strangers <- refusal{by, err}:
		default:
		}
	default:
		n.life.Fail(fmt.Errorf("cluster: refused where member %x should be: %w", by, err))
	}
}

// Removed is closed when the member has learned that it was removed from the
// cluster. The program is to close the node and exit: it is never asked again.
func (n *Node) Removed() <-chan struct{} { return n.life.Removed() }

// behind hears that the leader of a group knows this member to have had more
// of the log than there is.
func (n *Node) behind(shard, last, expected uint64) {
	n.life.Fail(fmt.Errorf("cluster: the log of group %s ends at %d, but its leader knows that it went to %d: the data directory was rolled back; %s",
		groupNames([]uint64{shard})[0], last, expected, datadir.RejoinAdvice))
}

// runPeers keeps the connections to other members to those the table knows,
// and, once this member is to leave, asks until somebody says that it has: the
// last step of a removal is one it does not hear of itself.
func (n *Node) runPeers(ctx context.Context) {
	for {
		_, _, changed := n.meta.change()
		n.transport.Recheck()
		n.contacts.forget(n.meta.removed)
		self, known := n.meta.record(n.id.MemberID)
		if n.meta.removed(n.id.MemberID) || known && self.Leaving && n.probe(ctx) {
			n.life.MarkRemoved()
			return
		}
		var again <-chan time.Time
		if self.Leaving {
			again = time.After(reconcileRetry)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return
		}
	}
}

// probe asks the others whether this member was removed.
func (n *Node) probe(ctx context.Context) (expelled bool) {
	return slices.ContainsFunc(n.others(), func(other uint64) bool {
		return errors.Is(n.transport.Probe(ctx, other), peer.ErrExpelled)
	})
}
