package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// takeInWhenCaught is takeIn for the peer port, which is open before the
// member can answer for its cluster.
func (n *Node) takeInWhenCaught(ctx context.Context, j peer.JoinRequest) (peer.JoinAnswer, error) {
	if !n.life.Reached(lifecycle.Serving) {
		return peer.JoinAnswer{}, errors.New("cluster: this member has not caught up with its cluster yet; try another one or again")
	}
	return n.takeIn(ctx, j)
}

// takeIn makes a process without data a member: the one that was added with
// its peer URLs, or, if it wishes so, one that is added for it now. A member
// that ran from another data directory before is not given away, unless it
// wishes to be replaced: then it gets a new id.
func (n *Node) takeIn(ctx context.Context, j peer.JoinRequest) (peer.JoinAnswer, error) {
	if err := checkPeerURLs(j.PeerURLs); err != nil {
		return peer.JoinAnswer{}, &peer.RefusedError{Reason: "cluster: join: " + err.Error()}
	}
	if j.Instance == 0 {
		return peer.JoinAnswer{}, &peer.RefusedError{Reason: "cluster: join: the number of the data directory is missing"}
	}
	j.PeerURLs = CanonicalPeerURLs(j.PeerURLs)
	if err := n.metaGroup.ReadIndex(ctx); err != nil {
		return peer.JoinAnswer{}, err
	}
	r, err := n.placeFor(ctx, &j)
	if err != nil {
		return peer.JoinAnswer{}, err
	}
	if r.started() && r.Instance == 0 {
		return peer.JoinAnswer{}, &peer.RefusedError{Reason: errOtherInstance.Error()}
	}
	if _, err := n.proposeMeta(ctx, &metaCommand{Op: opClaim, ID: r.ID, Instance: j.Instance}); err != nil {
		if errors.Is(err, errOtherInstance) || errors.Is(err, ErrMemberRemoved) {
			return peer.JoinAnswer{}, &peer.RefusedError{Reason: err.Error()}
		}
		return peer.JoinAnswer{}, err
	}
	return peer.JoinAnswer{Member: r.ID, Cluster: n.facts(), Members: n.peerMembers()}, nil
}

// placeFor returns the member that a process is to be, which may be added, or replaced, for it.
func (n *Node) placeFor(ctx context.Context, j *peer.JoinRequest) (record, error) {
	r, found := n.meta.at(j.PeerURLs)
	if found && j.Replace && r.Instance != j.Instance && (r.started() || r.Instance != 0) {
		if err := n.replace(ctx, &r); err != nil {
			return record{}, err
		}
		found = false
	}
	if found {
		return r, nil
	}
	if !j.Add && !j.Replace {
		return record{}, &peer.RefusedError{Reason: fmt.Sprintf(
			"no member has the peer URLs %s; add it first (etcdctl member add NAME %s)",
			strings.Join(j.PeerURLs, ","), strings.Join(j.PeerURLs, ","))}
	}
	m, err := n.AddMember(ctx, j.PeerURLs)
	return record{Member: m}, err
}

// replace removes a member that is said to have lost its data. One that still answers has not.
func (n *Node) replace(ctx context.Context, r *record) error {
	id := peer.Target(r.ID)
	if r.ID == n.id.MemberID || n.transport.Probe(ctx, r.ID) == nil {
		if n.transport.MayTell(r.ID) {
			n.log.Warn().Str("member", id).Strs("peers", r.PeerURLs).Msg("a process asks to replace a member that is running; it is refused")
		}
		return fmt.Errorf("cluster: member %s is running and is not replaced; stop it first, or remove it (etcdctl member remove %s)", id, id)
	}
	if err := n.RemoveMember(ctx, r.ID); err != nil && !errors.Is(err, ErrMemberRemoved) {
		return err
	}
	n.log.Warn().Str("member", id).Strs("peers", r.PeerURLs).Msg("a member that lost its data is replaced")
	return nil
}

// facts returns what a member has to know of this cluster to take part in it.
func (n *Node) facts() peer.Cluster {
	c := peer.Cluster{
		ID: n.id.ClusterID, Groups: n.id.Groups, FirstIndex: n.id.FirstIndex, Seed: n.id.Seed, Removed: n.id.Removed,
	}
	for _, m := range n.id.Members {
		c.Founders = append(c.Founders, peer.Founder{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs})
	}
	return c
}

// at returns the member with the given peer URLs.
func (m *meta) at(peerURLs []string) (record, bool) {
	for _, mb := range m.members() {
		if SameURLs(mb.PeerURLs, peerURLs) {
			return m.record(mb.ID)
		}
	}
	return record{}, false
}
