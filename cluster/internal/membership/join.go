package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

// Join handles the request of a process without data to become a member. The process gets the id of
// the member that has its peer URLs. With req.Add, that member is added if necessary, and if the cluster consents.
// A member that has used another data directory is rejected or, with req.Replace, removed and added under a new
// id. A binary that does not support the cluster's version is rejected before anything changes.
//
// The error is a *peer.RefusedError if asking again would not help.
func (m *Manager) Join(ctx context.Context, req peer.JoinRequest) (peer.JoinResponse, error) {
	if !m.Life.Reached(lifecycle.Serving) {
		return peer.JoinResponse{}, errors.New("cluster: this member has not caught up with its cluster yet; try another one or again")
	}
	if !m.isMeantBy(&req) {
		return peer.JoinResponse{}, errors.New("cluster: the request has reached another cluster than it was meant for; check DNS")
	}
	urls, err := ParsePeerURLs(req.PeerURLs)
	if err != nil {
		return peer.JoinResponse{}, &peer.RefusedError{Reason: "cluster: join: " + err.Error()}
	}
	if req.Instance == 0 {
		return peer.JoinResponse{}, &peer.RefusedError{Reason: "cluster: join: the number of the data directory is missing"}
	}
	req.PeerURLs = urls
	if err := m.MetaGroup.ReadIndex(ctx); err != nil {
		return peer.JoinResponse{}, err
	}
	if err := m.State.checkSupport(req.Supported); err != nil {
		return peer.JoinResponse{}, &peer.RefusedError{Reason: "cluster: " + err.Error()}
	}
	if req.Nonce != 0 {
		if err := m.callBack(ctx, &req); err != nil {
			return peer.JoinResponse{}, err
		}
	}
	r, err := m.memberFor(ctx, &req)
	if err != nil {
		return peer.JoinResponse{}, err
	}
	if r.Started() && r.Instance == 0 {
		return peer.JoinResponse{}, &peer.RefusedError{Reason: ErrOtherInstance.Error()}
	}
	if _, err := m.propose(ctx, &command{Op: opClaim, ID: r.ID, Instance: req.Instance}); err != nil {
		if errors.Is(err, ErrOtherInstance) || errors.Is(err, ErrMemberRemoved) {
			return peer.JoinResponse{}, &peer.RefusedError{Reason: err.Error()}
		}
		return peer.JoinResponse{}, err
	}
	// The version may have risen before the claim. After it, the version waits for this member.
	if err := m.State.checkSupport(req.Supported); err != nil {
		return peer.JoinResponse{}, &peer.RefusedError{Reason: "cluster: " + err.Error()}
	}
	return peer.JoinResponse{Member: r.ID, Cluster: m.clusterInfo(), Members: m.State.PeerMembers(), Version: m.State.ClusterVersion()}, nil
}

func (m *Manager) isMeantBy(req *peer.JoinRequest) bool {
	if own := m.Directory.BootstrapID(); own != 0 && req.Founding != 0 && req.Founding != own {
		return false
	}
	return req.Cluster == "" || req.Cluster == peer.Target(m.Identity.ClusterID)
}

// callBack returns an error unless the process that asks to join responds at one of its peer URLs. So a wrong address
// adds no member, and evicts none, not even a member that is down for the moment.
func (m *Manager) callBack(ctx context.Context, req *peer.JoinRequest) (err error) {
	for _, u := range req.PeerURLs {
		d, cause := m.describeJoiner(ctx, u)
		switch {
		case cause != nil:
			err = fmt.Errorf("the cluster cannot reach the new member at %s (%w); check its --address, and that its peer port is open", u, cause)
		case d.Member == req.Nonce:
			return nil
		case !slices.ContainsFunc(d.Members, func(o peer.Member) bool { return o.ID == d.Member && slices.Contains(o.PeerURLs, u) }):
			err = fmt.Errorf("another member is running at %s; wait for DNS if its record is stale, or give each machine its own --address", u)
		default:
			return &peer.RefusedError{Reason: fmt.Sprintf("another member is running at %s; give each machine its own --address", u)}
		}
	}
	return err
}

// describeJoiner asks the process at a peer URL who it is.
func (m *Manager) describeJoiner(ctx context.Context, peerURL string) (peer.Description, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*max(probeTimeout, m.MetaGroup.ElectionTimeout))
	defer cancel()
	return m.Dialer.Describe(ctx, peerURL)
}

// memberFor finds, adds or replaces the member that the joining process will be.
func (m *Manager) memberFor(ctx context.Context, req *peer.JoinRequest) (Record, error) {
	r, found := m.findByURLs(req.PeerURLs)
	// A stale record makes two names resolve alike, and must not cost a member with intact data its place.
	if found && r.Started() && req.Name != "" && req.Name != r.Name && !equalSets(r.PeerURLs, req.PeerURLs) {
		return Record{}, fmt.Errorf("cluster: %s resolves to the address of member %s (%s); wait for DNS if a record is stale, "+
			"or remove that member if this process succeeds it (witanctl member remove %x)", strings.Join(req.PeerURLs, ","), r.Name, strings.Join(r.PeerURLs, ","), r.ID)
	}
	isNew := !found && !m.State.awaitsSuccessor(req.PeerURLs)
	// The strict check counts members that have never started, so a process that died while it joined would block the
	// next. After callBack it protects nothing: the old member is gone, and the new one votes only when it has caught up.
	strict := m.Strict && req.Nonce == 0
	if found && req.Replace && r.Instance != req.Instance && (r.Started() || r.Instance != 0) {
		if err := m.removeLost(ctx, &r, req, strict); err != nil {
			return Record{}, err
		}
		found = false
	}
	if found {
		return r, nil
	}
	if !req.Add && !req.Replace {
		return Record{}, &peer.RefusedError{Reason: fmt.Sprintf(
			"no member has the peer URLs %s; add it first (witanctl member add NAME %s)",
			strings.Join(req.PeerURLs, ","), strings.Join(req.PeerURLs, ","))}
	}
	if isNew {
		if err := m.checkConsent(ctx, req); err != nil {
			return Record{}, err
		}
	}
	if r.IsLearner || m.State.awaitsLearner(req.PeerURLs) {
		member, err := m.addLearner(ctx, req.PeerURLs, nil) // it takes the place of another, so no limit applies
		return Record{Member: member}, err
	}
	member, err := m.add(ctx, req.PeerURLs, strict)
	return Record{Member: member}, err
}

// findByURLs returns the member that has the given peer URLs. It asks DNS only if no member has them literally.
func (m *Manager) findByURLs(urls PeerURLs) (Record, bool) {
	for _, same := range []func(a, b []string) bool{equalSets, SameURLs} {
		for _, member := range m.State.Members() {
			if same(member.PeerURLs, urls) {
				return m.State.Record(member.ID)
			}
		}
	}
	return Record{}, false
}

// removeLost removes a member that is reported to have lost its data, if the process at its address confirms that.
func (m *Manager) removeLost(ctx context.Context, r *Record, req *peer.JoinRequest, strict bool) error {
	id := peer.Target(r.ID)
	var absence error
	if r.ID != m.Identity.MemberID {
		absence = m.Transport.Probe(ctx, r.ID)
	}
	if absence == nil {
		if m.Transport.AllowLog(r.ID) {
			m.Log.Warn().Str("member", id).Strs("peers", r.PeerURLs).Msg("a process asks to replace a member that is running; it is refused")
		}
		return fmt.Errorf("cluster: member %s is running and is not replaced; stop it first, or remove it (witanctl member remove %s)", id, id)
	}
	// Silence is no proof: the member may be rebooting, while a process elsewhere has its flags.
	if !errors.Is(absence, peer.ErrNoData) {
		return fmt.Errorf("cluster: member %s is not replaced, because no process without data responds at its peer URLs (%w); "+
			"check the peer URLs of this process, and that its peer port is open", id, absence)
	}
	if err := m.remove(ctx, r.ID, req.Instance, strict); err != nil && !errors.Is(err, ErrMemberRemoved) {
		return err
	}
	m.Log.Warn().Str("member", id).Strs("peers", r.PeerURLs).Msg("a member that lost its data is replaced")
	return nil
}

// clusterInfo returns the parts of the identity that all members share.
func (m *Manager) clusterInfo() peer.Cluster {
	c := peer.Cluster{
		ID: m.Identity.ClusterID, Groups: m.Identity.Groups, FirstIndex: m.Identity.FirstIndex, Seed: m.Identity.Lineage, Removed: m.Identity.Removed,
		Ancestors: m.Identity.Ancestors, FirstVersion: m.Identity.FirstVersion, ClaimsV3: m.Identity.ClaimsV3,
	}
	for _, kind := range m.Identity.Inherited {
		c.Inherited = append(c.Inherited, string(kind))
	}
	for _, member := range m.Identity.Members {
		c.Founders = append(c.Founders, peer.Founder{ID: member.ID, Name: member.Name, PeerURLs: member.PeerURLs})
	}
	return c
}
