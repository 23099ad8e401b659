package healthlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/settinglog"
	"github.com/witan-kv/witan/internal/util/shell"
)

// Flags are the settings of this member that the member table overrides.
type Flags struct {
	PeerURLs       []string // as advertised
	ListenPeerURLs []string
	Others         []peer.Member // names and URLs of the initial cluster, without this member
	ListedURLs     []string      // all URLs of the initial cluster
	Keyed          bool          // the member has a cluster key
	New            bool          // --initial-cluster-state is new
	DataDir        string
	// FoundedAloneAt has the peer URLs with which this member founded an empty cluster of one, or is nil.
	FoundedAloneAt []string
}

// watchFlags logs where the flags differ from the member table, each difference once, until ctx
// ends.
func (m *Monitor) watchFlags(ctx context.Context) {
	select { // until then the table may be an old one
	case <-m.Life.Entered(lifecycle.Serving):
	case <-time.After(m.grace()):
	case <-ctx.Done():
		return
	}
	// With a leftover directory, witanctl member update alone would hide the symptoms, so the cause comes first.
	advise := func(usual string) string {
		if m.findLeftover(ctx) != NoLeftover {
			return leftoverAdvice + "; only if you keep its keys: " + usual
		}
		return usual
	}
	// Only once: later changes of the members are expected to leave this flag behind.
	if unknown := m.unknownOthers(); len(unknown) > 0 {
		settinglog.Of(m.Log).Warn().Strs("ignored", unknown).
			Str("help", advise("the flag counts only at the first start; correct it, or change the cluster with witanctl member update or witanctl member add")).
			Msg("--initial-cluster lists peer URLs that the cluster does not have")
	}
	for logged := ""; ; {
		changed := m.Members.Changed()
		problem := m.ownURLProblem()
		if problem != "" && problem != logged {
			settinglog.Of(m.Log).Warn().Str("help", advise(problem)).Msg("the flags of this member do not match its stored peer URLs")
		}
		logged = problem
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// ownURLProblem says how the flags contradict the peer URLs at which the others look for this
// member, and what to do. It returns "" if they agree.
func (m *Monitor) ownURLProblem() string {
	self, known := m.Members.Record(m.Meta.Self)
	if !known || m.starting() && m.getsKey(self.PeerURLs) {
		return ""
	}
	stored, listen := strings.Join(self.PeerURLs, ","), m.Flags.ListenPeerURLs
	if given := m.Flags.PeerURLs; givenURLs(given) && !membership.SameURLs(self.PeerURLs, given) {
		return fmt.Sprintf("the cluster knows this member at %s, but --initial-advertise-peer-urls is %s; %s",
			stored, strings.Join(given, ","), m.updateAdvice(self.ID, self.PeerURLs, given))
	}
	served := func(u string) bool {
		scheme, _, _ := strings.Cut(u, "://")
		return slices.ContainsFunc(listen, func(l string) bool { return strings.HasPrefix(l, scheme+"://") })
	}
	if !slices.ContainsFunc(self.PeerURLs, served) {
		return fmt.Sprintf("the cluster knows this member at %s, but --listen-peer-urls is %s, with another scheme; %s",
			stored, strings.Join(listen, ","), m.updateAdvice(self.ID, self.PeerURLs, nil))
	}
	return ""
}

// urlProblem is ownURLProblem for another member, which could not be reached at its stored URLs
// because of err.
func (m *Monitor) urlProblem(member uint64, stored []string, err error) string {
	known := fmt.Sprintf("the cluster knows %s at %s", m.Directory.NameOf(member), strings.Join(stored, ","))
	if announced := m.Directory.Announced(member); givenURLs(announced) && !membership.SameURLs(stored, announced) {
		return fmt.Sprintf("%s, but it advertises %s; %s", known, strings.Join(announced, ","), m.updateAdvice(member, stored, announced))
	}
	if errors.Is(err, peer.ErrScheme) {
		return fmt.Sprintf("%s, but it listens with another scheme; %s", known, m.updateAdvice(member, stored, nil))
	}
	return ""
}

// unknownOthers returns the entries of the initial cluster whose URLs no member has, each with the
// stored URLs of the member of that name.
func (m *Monitor) unknownOthers() (unknown []string) {
	members := m.Directory.Others()
	if self, known := m.Members.Record(m.Meta.Self); known {
		members = append(members, peer.Member{PeerURLs: self.PeerURLs}) // the flag has its former name
	}
	for _, given := range m.Flags.Others {
		if slices.ContainsFunc(members, func(o peer.Member) bool { return membership.SameURLs(o.PeerURLs, given.PeerURLs) }) {
			continue
		}
		note := "no such member"
		if i := slices.IndexFunc(members, func(o peer.Member) bool { return o.Name == given.Name }); i >= 0 {
			note = fmt.Sprintf("member %x is stored with %s", members[i].ID, strings.Join(members[i].PeerURLs, ","))
		}
		unknown = append(unknown, fmt.Sprintf("%s=%s (%s)", given.Name, strings.Join(given.PeerURLs, ","), note))
	}
	return unknown
}

// givenURLs reports whether advertised URLs are the operator's. The flag may be left out after the
// first start, and its default must not be offered as a member's new address.
func givenURLs(advertised []string) bool {
	return len(advertised) > 0 && !slices.Equal(advertised, []string{"http://localhost:2380"})
}

func hasTLS(urls []string) bool {
	return slices.ContainsFunc(urls, func(u string) bool { return strings.HasPrefix(u, "https://") })
}

// getsKey reports whether stored URLs date from before the cluster key. Their member replaces them as it starts.
func (m *Monitor) getsKey(stored []string) bool {
	return m.Flags.Keyed && hasTLS(m.Flags.PeerURLs) && !hasTLS(stored)
}

// updateAdvice says what to do about a member that is not at its stored URLs. urls is nil if they are not known.
func (m *Monitor) updateAdvice(member uint64, stored, urls []string) string {
	const restoreKey = "restart the member with --cluster-key and its https URLs"
	taken := slices.ContainsFunc(m.Members.PeerMembers(), func(o peer.Member) bool {
		return o.ID != member && slices.ContainsFunc(urls, func(u string) bool { return slices.Contains(o.PeerURLs, u) })
	})
	advice := "the stored URL counts: set the flags to the stored URL and restart"
	switch lostTLS := hasTLS(stored) && !hasTLS(urls); {
	case m.getsKey(stored):
		return "a member stores its https URL by itself when it starts with --cluster-key and a --join that lists all members"
	case lostTLS && m.Flags.Keyed:
		return restoreKey
	case lostTLS: // a data directory does not record that its cluster has a key
		advice = "if the cluster has a key, " + restoreKey + "; otherwise " + advice
	case taken:
		return "that URL belongs to another member; stop each member that is not at its stored URL, then start each with its stored URL, or see witanctl doctor"
	}
	list := "URL"
	if urls != nil {
		list = shell.Quote(strings.Join(urls, ","))
	}
	return fmt.Sprintf("%s, or run witanctl member update %x %s through a member that serves; "+
		"that needs a quorum, so change one member at a time", advice, member, list)
}
