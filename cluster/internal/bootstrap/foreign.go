package bootstrap

import (
	"context"
	"fmt"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
)

const joinAdvice = "to join that one add this member to it (witanctl member add NAME URL) and start with --initial-cluster-state=existing " +
	"and an empty data directory; move the old directory aside, because it may hold keys"

const strayAdvice = "if that machine was started once before it was configured, it is a cluster of its own: " +
	"stop it, move its data directory aside, and start it again"

const keptAdvice = "this data directory holds a restored backup, and is left as it is; to use the backup, stop the other members, " +
	"move their data directories away, restore it on each with the same settings, and start this member again; " +
	"to join them instead, move this directory away, and start with --initial-cluster-state=existing, after witanctl member add if they do not list this member"

// foreignMember is an expected member whose URL responds with another cluster id or number of groups.
// This happens when initial members are started with different settings.
type foreignMember struct {
	member peer.Member // as this member knows it
	response
}

// findForeign returns the members whose responses show other settings than this member has.
func findForeign(id *datadir.Identity, members []peer.Member, responses []response) []foreignMember {
	var out []foreignMember
	for _, m := range members {
		i := slices.IndexFunc(responses, func(r response) bool { return slices.Contains(m.PeerURLs, r.url) })
		if i >= 0 && responses[i].foreignTo(id) {
			out = append(out, foreignMember{m, responses[i]})
		}
	}
	return out
}

// checkForeign returns an error if this member must stop because of foreign members. all is the
// size of its own cluster.
//
// Only established clusters count, because until then only the operator can tell whose settings are wrong. An empty
// founder stops for any of them: clients of the one list would otherwise reach two clusters. A member that has joined or
// was restored stops only if such a cluster expects it as a member, or if the others are too few for its own quorum.
//
// A cluster that the flags do not describe counts as silence, because a stale DNS record can lead anywhere. That
// does not excuse one at a founder's IP address, such as a machine that still runs under the default name.
func (c *Config) checkForeign(id *datadir.Identity, all int, foreign []foreignMember) error {
	running := slices.DeleteFunc(slices.Clone(foreign), func(s foreignMember) bool {
		isListed := c.recognizes(s.response) || (beganEmpty(id) && dnsName(s.url) == "")
		return !s.established() || !isListed
	})
	if len(running) == 0 {
		return nil
	}
	reject := func(s *foreignMember, advice string) error {
		if id.Lineage != "" {
			return restoredBeside(id, s)
		}
		if s.Groups != 0 && s.Groups != id.Groups {
			advice = fmt.Sprintf("it has %d groups, this member %d; %s", s.Groups, id.Groups, advice)
		}
		return fmt.Errorf("cluster: %s is a member of a running cluster (%s), %w than that of --initial-cluster here (%s); %s",
			s.url, describeMembers(s.Members), peer.ErrOtherCluster, describeMembers(founders(id)), advice)
	}
	for i := range running {
		expected := func(m peer.Member) bool { return membership.SameURLs(m.PeerURLs, c.PeerURLs) }
		if slices.ContainsFunc(running[i].Members, expected) {
			return reject(&running[i], "it expects this member; if witanctl member add has added this member, set --initial-cluster-state existing; otherwise "+healthlog.InitialMembersAdvice)
		}
	}
	if left := all - len(running); !beganEmpty(id) && left > all/2 {
		return nil
	}
	if len(running[0].Members) == 1 {
		return reject(&running[0], strayAdvice+"; otherwise, "+joinAdvice)
	}
	return reject(&running[0], joinAdvice)
}

// beganEmpty reports whether a member is a founder of a cluster that began without data.
func beganEmpty(id *datadir.Identity) bool { return !id.Joined && id.Lineage == "" }

// CheckStillFounding repeats the check of Found for a founder that restarts before it has ever served. Otherwise,
// founders that were stopped by another cluster could form a quorum before they notice it again.
func (c *Config) CheckStillFounding(ctx context.Context, id *datadir.Identity) error {
	if id.Published || !beganEmpty(id) {
		return nil
	}
	members := founders(id)
	return c.checkForeign(id, len(members), findForeign(id, members, c.queryOthers(ctx, c.queryTimeout())))
}

// restoredBeside returns the error of checkForeign for a member with restored data.
func restoredBeside(id *datadir.Identity, other *foreignMember) error {
	return fmt.Errorf("cluster: %s is a member of %w (ID %s: %s); a restore creates a new cluster (here ID %x), even with the same names and URLs; %s",
		other.url, peer.ErrOtherCluster, other.Cluster, describeMembers(other.Members), id.ClusterID, keptAdvice)
}

// checkOneBootstrap returns an error if members of one cluster id are of different bootstraps. Only the
// operator can tell which of them a new member should join.
func checkOneBootstrap(responses []response) error {
	for i, a := range responses {
		for _, b := range responses[:i] {
			if a.Cluster == b.Cluster && a.Founding != 0 && b.Founding != 0 && a.Founding != b.Founding {
				return fmt.Errorf("cluster: %s has founding %x, but %s is of %w (%x)", b.url, b.Founding, a.url, peer.ErrOtherFounding, a.Founding)
			}
		}
	}
	return nil
}
