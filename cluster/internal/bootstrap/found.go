package bootstrap

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// Found returns the identity of an initial member of a new cluster, after checking it against the other
// members that are running.
func (c *Config) Found(ctx context.Context) (*datadir.Identity, error) {
	id, err := c.InitialMemberIdentity()
	if err != nil {
		return nil, err
	}
	if err := c.CheckOwnURLs(id); err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	c.Waiting("it asks the other members of the initial cluster who they are")
	responses := c.queryOthers(ctx, c.queryTimeout())
	// A member that has just started names nobody until it has read its log.
	for pause := firstPause; pause < queryPause && slices.ContainsFunc(responses, func(r response) bool { return r.Running && !r.namesMembers() }); pause *= 2 {
		if !ctxtime.Sleep(ctx, pause) {
			return nil, context.Cause(ctx)
		}
		responses = c.queryOthers(ctx, c.queryTimeout())
	}
	for _, r := range responses {
		if !c.recognizes(r) {
			continue
		}
		if r.Data == peer.DataRestored {
			return nil, fmt.Errorf("cluster: %s holds a restored backup, which a new cluster would ignore; %s", r.url, healthlog.RestoredAdvice)
		}
		if err := c.checkNeverStarted(id, r); err != nil {
			return nil, err
		}
	}
	members := founders(id)
	return id, c.checkForeign(id, len(members), findForeign(id, members, responses))
}

// InitialMemberIdentity computes the identity of an initial member from the configuration, with a new instance
// number.
func (c *Config) InitialMemberIdentity() (*datadir.Identity, error) {
	id := datadir.NewIdentity(datadir.NewInstance())
	id.Groups = c.Groups
	var ids []uint64
	for _, p := range c.InitialCluster {
		urls := slices.Sorted(slices.Values(p.URLs))
		m := datadir.Member{ID: membership.MemberID(urls, c.Token), Name: p.Name, PeerURLs: urls}
		if slices.Contains(ids, m.ID) {
			return nil, fmt.Errorf("cluster: the initial cluster names the peer URLs of %q twice", p.Name)
		}
		ids = append(ids, m.ID)
		id.Members = append(id.Members, m)
		if p.Name == c.Name {
			id.MemberID = m.ID
		}
	}
	if id.MemberID == 0 {
		return nil, fmt.Errorf("cluster: couldn't find local name %q in the initial cluster configuration", c.Name)
	}
	id.ClusterID = membership.ClusterID(ids)
	id.FirstIndex = uint64(2*len(ids) + 1)
	slices.SortFunc(id.Members, func(a, b datadir.Member) int { return cmp.Compare(a.ID, b.ID) })
	return id, nil
}

// CheckOwnURLs checks that the initial cluster lists this member with the URLs that it advertises.
func (c *Config) CheckOwnURLs(id *datadir.Identity) error {
	for _, m := range id.Members {
		if m.ID == id.MemberID && !membership.SameURLs(m.PeerURLs, c.PeerURLs) {
			own := strings.Join(c.PeerURLs, ",")
			return fmt.Errorf("--initial-cluster must include %s=%s given --initial-advertise-peer-urls=%s", c.Name, own, own)
		}
	}
	return nil
}

// checkNeverStarted returns an error if another member has seen this one start. This member has
// then lost its data, and must not vote again under its old id (docs/internals/libraries.md §0.5).
func (c *Config) checkNeverStarted(id *datadir.Identity, r response) error {
	for _, m := range r.Members {
		if m.Name != "" && (m.ID == id.MemberID || membership.SameURLs(m.PeerURLs, c.PeerURLs)) {
			return fmt.Errorf("cluster: member %x has already been bootstrapped, says %s, but its data directory is empty; check --data-dir and that its disk is mounted; if the data is lost, %s",
				m.ID, r.url, datadir.RejoinAdvice)
		}
	}
	return nil
}

// initial members lists the members with which the cluster began.
func founders(id *datadir.Identity) []peer.Member {
	members := make([]peer.Member, len(id.Members))
	for i, m := range id.Members {
		members[i] = peer.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs}
	}
	return members
}
