package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/healthlog"
	"github.com/witan-kv/witan/cluster/peer"
)

// enter decides who a process without data is: one of the founders of a new
// cluster or a member of a running one (contract §5.3).
func (n *Node) enter(ctx context.Context) error {
	var id *datadir.Identity
	var err error
	switch n.cfg.Join {
	case JoinExisting:
		id, err = n.enterExisting(ctx)
	case JoinAuto:
		id, err = n.enterEither(ctx)
	default:
		id, err = n.found(ctx)
	}
	if err != nil {
		return err
	}
	if err := id.Save(n.cfg.DataDir); err != nil {
		return err
	}
	n.id = id
	return datadir.ForgetInstance(n.cfg.DataDir)
}

// found makes this process one of a new cluster's members, unless the others
// say that it already was: a member that lost its data must not vote again
// under its old id (engine §0.5).
func (n *Node) found(ctx context.Context) (*datadir.Identity, error) {
	id, err := newIdentity(&n.cfg)
	if err != nil {
		return nil, err
	}
	if err := n.cfg.checkOwnURLs(id); err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	n.cfg.reportWaiting("it asks the other members of the initial cluster who they are")
	answers := n.askOthers(ctx, askTimeout)
	for _, a := range answers {
		if err := n.refuseToFound(id, a); err != nil {
			return nil, err
		}
	}
	var members []peer.Member
	for _, m := range id.Members {
		members = append(members, peer.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs})
	}
	return id, n.checkStrangers(id, len(members), strangersAmong(id, members, answers))
}

// checkOwnURLs compares what the initial cluster says about this member with
// the peer URLs that it advertises.
func (c *Config) checkOwnURLs(id *datadir.Identity) error {
	for _, m := range id.Members {
		if m.ID == id.MemberID && !SameURLs(m.PeerURLs, c.AdvertisePeerURLs) {
			own := strings.Join(c.AdvertisePeerURLs, ",")
			return fmt.Errorf("--initial-cluster must include %s=%s given --initial-advertise-peer-urls=%s", c.Name, own, own)
		}
	}
	return nil
}

// refuseToFound says why the cluster must not be founded when a running member
// gave an answer: it is founded, with this process as a member that has lost
// its data since.
func (n *Node) refuseToFound(id *datadir.Identity, a answer) error {
	for _, m := range a.Members {
		if m.Name != "" && (m.ID == id.MemberID || SameURLs(m.PeerURLs, n.cfg.AdvertisePeerURLs)) {
			return fmt.Errorf("cluster: member %x has already been bootstrapped, says %s, but its data directory is empty; %s",
				m.ID, a.url, datadir.RejoinAdvice)
		}
	}
	return nil
}

// enterExisting makes this process the member of a running cluster that was
// added for it. The initial cluster must be the cluster's, with it in.
func (n *Node) enterExisting(ctx context.Context) (*datadir.Identity, error) {
	answers := n.askOthers(ctx, existingAskTimeout)
	if len(answers) == 0 {
		return nil, errors.New("cluster: cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs; " +
			"--initial-cluster-state=existing needs a running member in --initial-cluster")
	}
	a := answers[0]
	if err := n.checkMembers(a.Members); err != nil {
		return nil, fmt.Errorf("cluster: error validating peerURLs against %s: %w", a.url, err)
	}
	return n.enterBy(ctx, answers, peer.JoinRequest{})
}

// checkMembers compares the initial cluster with the members of the running
// one: the same number with the same peer URLs; names may differ (contract §5.3).
func (n *Node) checkMembers(members []peer.Member) error {
	if len(members) != len(n.cfg.InitialCluster) {
		return fmt.Errorf("member count is unequal: --initial-cluster has %d, the cluster %d (%s); add this member first, and list all members",
			len(n.cfg.InitialCluster), len(members), describeMembers(members))
	}
	for _, p := range n.cfg.InitialCluster {
		if !slices.ContainsFunc(members, func(m peer.Member) bool { return SameURLs(m.PeerURLs, p.URLs) }) {
			return fmt.Errorf("unmatched member while checking PeerURLs: the cluster has none with %s; its members are %s",
				strings.Join(p.URLs, ","), describeMembers(members))
		}
	}
	return nil
}

func describeMembers(members []peer.Member) string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = strings.Join(m.PeerURLs, ",")
		if m.Name != "" {
			names[i] = m.Name + "=" + names[i]
		}
	}
	return strings.Join(names, ", ")
}

// enterEither joins the cluster the others know, and founds one with them if
// they know none.
func (n *Node) enterEither(ctx context.Context) (*datadir.Identity, error) {
	id, err := newIdentity(&n.cfg)
	if err != nil {
		return nil, err
	}
	told := ""
	n.cfg.reportWaiting("it asks the other members whether there is a cluster")
	for heard := n.cfg.mistaken; ; {
		answers := slices.DeleteFunc(n.askOthers(ctx, askTimeout), func(a answer) bool { return !a.exists() && !a.lists(id.MemberID) })
		if heard = heard || len(answers) > 0; !heard {
			return id, nil
		}
		if awaited(answers, id) {
			return id, nil
		}
		joined, err := n.enterBy(ctx, answers, peer.JoinRequest{Add: true, Replace: n.cfg.ReplaceLostSelf})
		if err == nil || errors.As(err, new(*peer.RefusedError)) {
			return joined, err
		}
		told = n.sayNotTakenIn(answers, err, told)
		select {
		case <-time.After(askTimeout):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// sayNotTakenIn says why a process is not taken in, unless that is what was
// told before, and returns what is told now.
func (n *Node) sayNotTakenIn(answers []answer, err error, told string) string {
	why, help := "it waits to be taken in by its cluster", ""
	if len(answers) > 0 {
		if answering, all := answers[0].quorum(answers); answering < all/2+1 {
			why = fmt.Sprintf("only %d of %d members of its cluster answer, and without a quorum nobody is taken in", answering, all)
			help = healthlog.LostQuorumAdvice
		}
	}
	if help == "" {
		n.cfg.reportWaiting(why + ": " + err.Error())
	} else {
		n.cfg.reportWaiting(why + "; " + help)
	}
	switch {
	case why == told:
	case help == "":
		n.log.Info().Err(err).Msg("the cluster does not take this member in yet")
	default:
		n.log.Warn().Str("reason", why).Str("help", help).Msg("the cluster cannot take this member in: it has no quorum")
	}
	return why
}

// awaited says whether others have begun and wait for this process, and none knows it to have started.
func awaited(answers []answer, id *datadir.Identity) bool {
	waits := false
	for _, a := range answers {
		for _, m := range a.Members {
			if m.ID == id.MemberID && m.Name != "" {
				return false
			}
			waits = waits || m.ID == id.MemberID
		}
	}
	return waits
}

// enterBy asks those that answered, one after the other, to take this process in.
func (n *Node) enterBy(ctx context.Context, answers []answer, j peer.JoinRequest) (*datadir.Identity, error) {
	instance, err := datadir.LoadInstance(n.cfg.DataDir)
	if err != nil {
		return nil, err
	}
	j.Instance, j.PeerURLs = instance, slices.Sorted(slices.Values(n.cfg.AdvertisePeerURLs))
	if len(answers) == 0 {
		return nil, errors.New("cluster: no other member answers")
	}
	var failures []error
	for _, a := range answers {
		taken, err := n.cfg.dialer().Join(ctx, a.url, j)
		if err == nil {
			return joinedIdentity(&taken, instance), nil
		}
		failures = append(failures, fmt.Errorf("cluster: join by way of %s: %w", a.url, err))
		if errors.As(err, new(*peer.RefusedError)) {
			break
		}
	}
	return nil, errors.Join(failures...)
}

// joinedIdentity makes the identity of a process that was taken in. One of the
// founders that had never started is one still: its replicas are voters.
func joinedIdentity(a *peer.JoinAnswer, instance uint64) *datadir.Identity {
	c := &a.Cluster
	id := datadir.NewIdentity(instance)
	id.ClusterID, id.MemberID, id.Groups, id.FirstIndex = c.ID, a.Member, c.Groups, c.FirstIndex
	id.Seed, id.Removed, id.Joined = c.Seed, c.Removed, true
	for _, f := range c.Founders {
		id.Members = append(id.Members, datadir.Member{ID: f.ID, Name: f.Name, PeerURLs: f.PeerURLs})
		if f.ID == a.Member {
			id.Joined = false
		}
	}
	for _, m := range a.Members {
		id.Contacts = append(id.Contacts, datadir.Member{ID: m.ID, Name: m.Name, PeerURLs: m.PeerURLs})
	}
	return id
}

const (
	askTimeout         = time.Second
	existingAskTimeout = 10 * time.Second // contract §5.3
)

// answer is what one peer URL says about the cluster behind it.
type answer struct {
	url string
	peer.Description
}

// exists reports whether the cluster has ever had a quorum. Until then its members may wait for ever.
func (a *answer) exists() bool {
	return a.Running || slices.ContainsFunc(a.Members, func(m peer.Member) bool { return m.Name != "" })
}

func (a *answer) lists(member uint64) bool {
	return slices.ContainsFunc(a.Members, func(m peer.Member) bool { return m.ID == member })
}

// quorum counts the members that are among those that answered, and all.
func (a *answer) quorum(answers []answer) (answering, all int) {
	for _, m := range a.Members {
		if slices.ContainsFunc(answers, func(b answer) bool { return slices.Contains(m.PeerURLs, b.url) }) {
			answering++
		}
	}
	return answering, len(a.Members)
}

// askOthers asks the other members of the initial cluster who is in their
// cluster, and returns what those say that run, in the order of the initial cluster.
func (n *Node) askOthers(ctx context.Context, timeout time.Duration) []answer {
	var urls []string
	for _, p := range n.cfg.InitialCluster {
		if !SameURLs(p.URLs, n.cfg.AdvertisePeerURLs) {
			urls = append(urls, p.URLs...)
		}
	}
	return n.ask(ctx, urls, timeout)
}

// ask asks at several peer URLs at once and returns what those say that answer, in that order.
func (n *Node) ask(ctx context.Context, urls []string, timeout time.Duration) []answer {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answers := make([]answer, len(urls))
	var wg sync.WaitGroup
	for i, u := range urls {
		wg.Go(func() {
			if d, err := n.cfg.dialer().Ask(ctx, u); err == nil {
				answers[i] = answer{u, d}
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(answers, func(a answer) bool { return len(a.Members) == 0 })
}
