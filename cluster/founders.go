package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/peer"
)

// Founders that were started with different settings are of different clusters.
// Who is wrong is for people to say, so a founder goes on with those that are of its
// cluster, and tells what the others have. It is the one that has to be changed, and ends, only
// where a running cluster expects it, or where those that run without it leave too few for a quorum.

// stranger is a member of the initial cluster that is of another one.
type stranger struct {
	member peer.Member // as the initial cluster has it
	answer             // what it says
}

const (
	joinAdvice = "to join that one add this member to it (etcdctl member add NAME URL) and start with --initial-cluster-state=existing " +
		"and an empty data directory"
)

// strangersAmong returns which of the members that answered are of another cluster than this identity.
func strangersAmong(id *datadir.Identity, members []peer.Member, answers []answer) []stranger {
	var out []stranger
	for _, m := range members {
		i := slices.IndexFunc(answers, func(a answer) bool { return slices.Contains(m.PeerURLs, a.url) })
		if i >= 0 && answers[i].Cluster != peer.Target(id.ClusterID) {
			out = append(out, stranger{m, answers[i]})
		}
	}
	return out
}

// checkStrangers returns an error if this member has to be changed, because others of all the
// members run in another cluster.
func (n *Node) checkStrangers(id *datadir.Identity, all int, strangers []stranger) error {
	running := slices.DeleteFunc(slices.Clone(strangers), func(s stranger) bool { return !s.exists() })
	refuse := func(s *stranger, advice string) error {
		return fmt.Errorf("cluster: %s is a member of a running cluster (%s), %w than that of --initial-cluster here (%s); %s",
			s.url, describeMembers(s.Members), peer.ErrOtherCluster, describe(id), advice)
	}
	for i := range running {
		expected := func(m peer.Member) bool { return SameURLs(m.PeerURLs, n.cfg.AdvertisePeerURLs) }
		if slices.ContainsFunc(running[i].Members, expected) {
			return refuse(&running[i], "it expects this member; "+healthlog.FoundersAdvice)
		}
	}
	if left := all - len(running); left < all/2+1 {
		return refuse(&running[0], joinAdvice)
	}
	return nil
}

// describe lists the members that the cluster of this identity began with.
func describe(id *datadir.Identity) string {
	members := make([]peer.Member, len(id.Members))
	for i, m := range id.Members {
		members[i] = peer.Member{Name: m.Name, PeerURLs: m.PeerURLs}
	}
	return describeMembers(members)
}

// refusal is that a member of another cluster answers where a member should be.
type refusal struct {
	member uint64 // that should be there
	err    error
}

// strangersAgain is the pause between two looks at members of other clusters, for one that has its own.
const strangersAgain = time.Minute

// runStrangers tells of members that are of another cluster than this one, until ctx ends.
// A member that its own cluster has not taken in yet may have to end because of them.
func (n *Node) runStrangers(ctx context.Context) {
	told := map[uint64]string{}
	for {
		var r refusal
		select {
		case r = <-n.strangers:
		case <-ctx.Done():
			return
		}
		err := n.meetStrangers(ctx, r, told)
		pause := strangersAgain
		if !n.published.Load() {
			if err != nil {
				n.life.Fail(err)
				return
			}
			pause = askTimeout
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// meetStrangers tells of each member that is of another cluster, again when that is a third one. It returns why this member
// cannot go on, or nil.
func (n *Node) meetStrangers(ctx context.Context, r refusal, told map[uint64]string) error {
	members := n.otherMembers()
	var urls []string
	for _, m := range members {
		urls = append(urls, m.PeerURLs...)
	}
	strangers := strangersAmong(n.id, members, n.ask(ctx, urls, askTimeout))
	here := peer.Target(n.id.ClusterID) + ": " + describe(n.id)
	for _, s := range strangers {
		if told[s.member.ID] == s.Cluster { // an id stands for a list
			continue
		}
		told[s.member.ID] = s.Cluster
		n.log.Warn().Str("name", s.member.Name).Strs("peers", s.member.PeerURLs).Str("here", here).
			Str("there", s.Cluster+": "+describeMembers(s.Members)).Str("help", healthlog.FoundersAdvice).
			Msg("a member is of another cluster; this one goes on without it")
	}
	if told[r.member] == "" { // it has ended since
		told[r.member] = "unknown"
		n.log.Warn().Str("name", n.nameOf(r.member)).Err(r.err).Str("here", here).Str("help", healthlog.FoundersAdvice).
			Msg("a member is of another cluster; this one goes on without it")
	}
	return n.checkStrangers(n.id, len(members)+1, strangers)
}
