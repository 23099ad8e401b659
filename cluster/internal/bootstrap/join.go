package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

// JoinExisting joins a running cluster to which this member has been added, and returns the
// member's identity. InitialCluster may be stale, because members can change after the addition.
func (c *Config) JoinExisting(ctx context.Context) (*datadir.Identity, error) {
	responses := c.queryOthers(ctx, existingQueryTimeout)
	if len(responses) == 0 {
		return nil, errors.New("cluster: cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs; " +
			"--initial-cluster-state=existing needs a running member in --initial-cluster" + c.describeClientPort(ctx))
	}
	if err := checkOneBootstrap(responses); err != nil {
		return nil, fmt.Errorf("%w; %s", err, healthlog.OtherBootstrapAdvice)
	}
	// One match is enough, because the others may not have applied the addition yet.
	first := responses[0]
	oneCluster := !slices.ContainsFunc(responses, func(r response) bool { return r.Cluster != first.Cluster })
	responses = slices.DeleteFunc(responses, func(r response) bool {
		return c.checkMembers(r.Members) != nil && (!oneCluster || !c.awaitedBy(r.Members))
	})
	if len(responses) == 0 {
		return nil, fmt.Errorf("cluster: error validating peerURLs against %s: %w", first.url, c.checkMembers(first.Members))
	}
	return c.requestJoin(ctx, responses, peer.JoinRequest{})
}

// describeClientPort returns the end of an error message if a contact is not a peer port, and otherwise "".
func (c *Config) describeClientPort(ctx context.Context) string {
	for _, r := range c.ask(ctx, c.Contacts(), c.BriefTimeout()) {
		if errors.Is(r.err, peer.ErrNotPeerPort) {
			return fmt.Sprintf("; %s: %v; use the port of that member's --listen-peer-urls", r.url, peer.ErrNotPeerPort)
		}
	}
	return ""
}

// awaitedBy reports whether a member with this one's peer URLs was added and has not started.
func (c *Config) awaitedBy(members []peer.Member) bool {
	return slices.ContainsFunc(members, func(m peer.Member) bool { return m.Name == "" && membership.SameURLs(m.PeerURLs, c.PeerURLs) })
}

// checkMembers checks that the initial cluster and the running one have the same members, compared
// by their peer URLs. Names may differ (docs/internals/v2-contract.md §5.3).
func (c *Config) checkMembers(members []peer.Member) error {
	// A member without a name has an entry for each of its URLs.
	listed := slices.Clone(c.InitialCluster)
	for _, m := range members {
		ofMember := func(p Peer) bool { return p.Name == "" && len(p.URLs) == 1 && slices.Contains(m.PeerURLs, p.URLs[0]) }
		if slices.ContainsFunc(listed, ofMember) {
			listed = append(slices.DeleteFunc(listed, ofMember), Peer{URLs: m.PeerURLs})
		}
	}
	if len(members) != len(listed) {
		return fmt.Errorf("member count is unequal: --initial-cluster has %d, the cluster %d (%s); add this member first, and list all members",
			len(listed), len(members), describeMembers(members))
	}
	for _, p := range listed {
		if !slices.ContainsFunc(members, func(m peer.Member) bool { return membership.SameURLs(m.PeerURLs, p.URLs) }) {
			return fmt.Errorf("unmatched member while checking PeerURLs: the cluster has none with %s; its members are %s",
				strings.Join(p.URLs, ","), describeMembers(members))
		}
	}
	return nil
}

// requestJoin sends req to the members that responded, one after the other, until one of them
// accepts or rejects it. There must be at least one.
func (c *Config) requestJoin(ctx context.Context, responses []response, req peer.JoinRequest) (*datadir.Identity, error) {
	instance, err := datadir.LoadInstance(c.DataDir)
	if err != nil {
		return nil, err
	}
	req.Instance, req.PeerURLs = instance, c.PeerURLs
	req.Name = c.Name
	var failures []error
	for _, r := range responses {
		if err := peer.CheckRelease(r.Supported); err != nil { // the cluster would add a member that never answers it
			failures = append(failures, fmt.Errorf("cluster: join by way of %s: %w", r.url, err))
			continue
		}
		req.Cluster = r.Cluster
		req.Founding = r.Founding
		accepted, err := c.Dialer.Join(ctx, r.url, req)
		if err == nil && peer.Target(accepted.Cluster.ID) != r.Cluster { // releases up to 0.7.0 do not check it
			err = unrecognizedError{accepted.Members}
		}
		if err == nil {
			return joinedIdentity(&accepted, instance), nil
		}
		failures = append(failures, fmt.Errorf("cluster: join by way of %s: %w", r.url, err))
		if errors.As(err, new(*peer.RefusedError)) {
			break
		}
	}
	return nil, errors.Join(failures...)
}

// joinedIdentity builds the identity of an accepted process. An initial member that starts late does not
// count as joined, because its replicas are voters from the beginning.
func joinedIdentity(r *peer.JoinResponse, instance uint64) *datadir.Identity {
	c := &r.Cluster
	id := datadir.NewIdentity(instance)
	id.ClusterID, id.MemberID, id.Joined = c.ID, r.Member, true
	id.Groups, id.FirstIndex, id.Lineage, id.Removed = c.Groups, c.FirstIndex, c.Seed, c.Removed
	id.Ancestors, id.FirstVersion, id.ClaimsV3 = c.Ancestors, c.FirstVersion, c.ClaimsV3
	id.Require(r.Version)
	for _, kind := range c.Inherited {
		id.Inherited = append(id.Inherited, groupid.Kind(kind))
	}
	for _, f := range c.Founders {
		id.Members = append(id.Members, datadir.Member{ID: f.ID, Name: f.Name, PeerURLs: f.PeerURLs})
		if f.ID == r.Member {
			id.Joined = false
		}
	}
	for _, m := range r.Members {
		id.Contacts = append(id.Contacts, datadir.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs})
	}
	return id
}
