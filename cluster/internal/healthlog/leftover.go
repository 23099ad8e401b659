package healthlog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/settinglog"
)

// A machine that was started once, for example by its package, has founded a cluster of one. If it is then given a
// list of three members, its data overrides the list, and it serves alone. A cluster of one that is about to grow can
// have the same data and the same flags, so a start is refused only if the list cannot describe this member's cluster. A
// member that serves is never stopped. Its finding has two degrees, and the advice covers both cases.

// Leftover says whether data from an earlier start keeps a member out of the cluster in its --initial-cluster.
// The numbers are the values of a metric.
type Leftover int32

// The degrees of Leftover.
const (
	NoLeftover Leftover = iota
	PossibleLeftover
	LikelyLeftover
)

const leftoverInterval = 5 * time.Second

const leftoverAdvice = "--initial-cluster applies only to an empty data directory; to keep its keys and grow this cluster, " +
	"check its peer URL with witanctl member list, and add the other machines with witanctl member add; " +
	"to make this machine a member of the listed cluster instead, stop it, move its data directory aside, and start it again"

// Leftover returns the latest finding, without waiting.
func (m *Monitor) Leftover() Leftover {
	if !m.neverHadPeer() {
		return NoLeftover
	}
	return Leftover(m.leftover.Load())
}

func (m *Monitor) neverHadPeer() bool {
	only, _ := m.Members.OnlyMember(m.Meta.Self)
	return only && m.Flags.FoundedAloneAt != nil && len(m.Members.Table().Removed) == 0
}

// CheckNotLeftover returns an error if the member must not serve, because --initial-cluster describes another cluster
// than the one that it has founded alone. It needs a current table.
func (m *Monitor) CheckNotLeftover(ctx context.Context) error {
	if !m.neverHadPeer() {
		return nil
	}
	self, _ := m.Members.Record(m.Meta.Self)
	// An entry with another name is this member too, if only the name in the flags has changed.
	isOther := func(listed peer.Member) bool {
		return !overlap(listed.PeerURLs, self.PeerURLs) && !overlap(listed.PeerURLs, m.Flags.PeerURLs)
	}
	if !slices.ContainsFunc(m.Flags.Others, isOther) {
		return nil
	}
	stored := strings.Join(self.PeerURLs, ",")
	var finding string
	switch {
	case !overlap(m.Flags.ListedURLs, self.PeerURLs):
		finding = "lists other members, and lacks this member's stored peer URL " + stored
	case m.FindsOtherCluster(ctx):
		finding = "lists members that are running as another cluster"
	default:
		return nil
	}
	return fmt.Errorf("cluster: the data directory %s holds a cluster of its own from an earlier start, but --initial-cluster %s; "+
		"to keep its keys, list only this member in --initial-cluster, and then add the other machines with witanctl member add, each with an empty data directory; "+
		"to join the listed cluster instead, move the data directory aside and start again "+
		"(docs/troubleshooting.md#a-member-stays-a-cluster-of-its-own)", m.Flags.DataDir, finding)
}

// overlap reports whether two lists of peer URLs have an address in common.
func overlap(a, b []string) bool {
	for _, u := range a {
		if slices.ContainsFunc(b, func(v string) bool { return membership.SameURLs([]string{u}, []string{v}) }) {
			return true
		}
	}
	return false
}

// findLeftover needs a current table.
func (m *Monitor) findLeftover(ctx context.Context) Leftover {
	if m.starting() || !m.neverHadPeer() || len(m.unknownOthers()) == 0 {
		return NoLeftover
	}
	self, _ := m.Members.Record(m.Meta.Self)
	advertises := func(urls []string) bool {
		return !givenURLs(m.Flags.PeerURLs) || membership.SameURLs(urls, m.Flags.PeerURLs)
	}
	switch {
	case !advertises(self.PeerURLs), m.Flags.New && !advertises(m.Flags.FoundedAloneAt), m.FindsOtherCluster(ctx):
		return LikelyLeftover
	case m.Flags.New:
		return PossibleLeftover
	}
	return NoLeftover
}

// watchLeftover updates the finding and logs it once. It runs until the member has a peer, or ctx ends.
func (m *Monitor) watchLeftover(ctx context.Context) {
	select {
	case <-m.Life.Entered(lifecycle.Serving):
	case <-ctx.Done():
		return
	}
	logged := false
	for len(m.Flags.Others) > 0 && m.neverHadPeer() {
		found := m.findLeftover(ctx)
		m.leftover.Store(int32(found))
		if found != NoLeftover && !logged {
			logged = true
			settinglog.Of(m.Log).Warn().Str("dir", m.Flags.DataDir).Str("help", leftoverAdvice).
				Msg("this member is a cluster of its own, because its data directory is from an earlier start without the members in --initial-cluster")
		}
		select {
		case <-time.After(leftoverInterval):
		case <-ctx.Done():
			return
		}
	}
}
