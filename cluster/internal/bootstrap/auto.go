package bootstrap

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
	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

const (
	startInitialMembersAdvice = "start every member of --initial-cluster, with its data if it has any; " +
		"only if this cluster has never run and a founder will not come, start the others with --initial-cluster-state=new"
	noQuorumAdvice = "start the missing members with their data; if most members have lost it for good, stop the others and " +
		"run witan recover on their data directories, or restore a backup (witan restore); this member then joins by itself"
)

// JoinOrBootstrap joins the cluster if another member reports one that the flags describe. It returns the identity of an initial member
// only when all other initial members have said, in one round, that they are empty: a silent one may hold
// the last copy of the data. It waits for either until it is rejected or ctx ends.
func (c *Config) JoinOrBootstrap(ctx context.Context) (*datadir.Identity, error) {
	id, err := c.InitialMemberIdentity()
	if err != nil {
		return nil, err
	}
	stop, err := c.sayEmpty(peer.NewWaitingServer(id.ClusterID, id.MemberID, id.Groups))
	if err != nil {
		return nil, err
	}
	defer stop()
	others := slices.DeleteFunc(founders(id), func(m peer.Member) bool { return m.ID == id.MemberID })
	w := waiter{Config: c, since: time.Now()}
	c.Waiting("it asks the other members whether there is a cluster")
	for pause := firstPause; ; pause = min(2*pause, queryPause) {
		responses := screen(c.ask(ctx, urlsOf(others), c.queryTimeout()), c.mayJoin)
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if err := c.checkToken(responses); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(responses, response.established) {
			if joined, err := w.join(ctx, responses); err == nil || errors.As(err, new(*peer.RefusedError)) {
				return joined, err
			}
		} else if w.allEmpty(id, others, responses) {
			c.Log.Info().Int("founders", len(id.Members)).Msg("all founders are empty; a new cluster is founded")
			return id, nil
		}
		if !ctxtime.Sleep(ctx, pause) {
			return nil, context.Cause(ctx)
		}
	}
}

// sayEmpty tells the other members on the peer port that this one is empty. The port is free again
// when stop returns.
func (c *Config) sayEmpty(server *peer.WaitingServer) (stop func(), err error) {
	listeners, err := c.Listen()
	if err != nil {
		return nil, err
	}
	var wg sync.WaitGroup
	for _, l := range listeners {
		wg.Go(func() { _ = server.Serve(l) }) // if it fails, the others report this initial member as missing
	}
	return func() { _ = server.Close(); wg.Wait() }, nil
}

// waiter reports what a process without data waits for: to clients at once, and in the log when the wait has
// lasted for a while and whenever its reason changes.
type waiter struct {
	*Config
	since  time.Time
	logged string
	nonce  uint64 // for peer.JoinRequest; 0 except in JoinOnly
}

// overdue reports whether the wait is longer than a usual start takes.
func (w *waiter) overdue() bool { return time.Since(w.since) >= 2*w.queryTimeout() }

// report passes a reason to clients, and returns whether to log it.
func (w *waiter) report(reason, help string) bool {
	w.Waiting(reason + "; " + help)
	if reason == w.logged || !w.overdue() {
		return false
	}
	w.logged = reason
	return true
}

// allEmpty reports whether all other initial members have said that they are empty, and else whom it waits
// for.
func (w *waiter) allEmpty(id *datadir.Identity, others []peer.Member, responses []response) bool {
	var missing, advice []string
	for _, m := range others {
		if why, help := whyNotEmpty(id, m.ID, responseOf(m, responses)); why != "" {
			missing = append(missing, describeAbsent(m, why))
			if !slices.Contains(advice, help) {
				advice = append(advice, help)
			}
		}
	}
	if len(missing) == 0 {
		return true
	}
	if slices.Contains(advice, healthlog.RestoredAdvice) {
		advice = []string{healthlog.RestoredAdvice} // bootstrap a new cluster would ignore the backup
	}
	slices.Sort(missing)
	help := strings.Join(advice, "; ")
	if w.report("it has no data, and founds a cluster only when all founders have said that they are empty; it waits for "+strings.Join(missing, ", "), help) {
		w.Log.Warn().Strs("missing", missing).Str("help", help).Msg("waiting until all founders have said that they are empty")
	}
	return false
}

// whyNotEmpty returns why a response, which shows no established cluster, is not an initial member's word
// that it is empty, and what to do. Both are "" if it is.
func whyNotEmpty(id *datadir.Identity, founder uint64, r *response) (why, help string) {
	var unrecognized unrecognizedError
	switch {
	case errors.Is(r.err, peer.ErrScheme):
		return healthlog.ShortReason(r.err), "give each member the same scheme in --listen-peer-urls and in --initial-cluster"
	case errors.As(r.err, &unrecognized):
		return r.err.Error(), unrecognized.advice()
	case errors.Is(r.err, peer.ErrNotPeerPort):
		return healthlog.ShortReason(r.err), healthlog.PeerPortAdvice
	case r.err != nil:
		return healthlog.ShortReason(r.err), startInitialMembersAdvice
	case r.Data == peer.DataRestored:
		return "it holds a restored backup", healthlog.RestoredAdvice
	case r.Data == peer.DataUnread:
		return "it is opening its data", startInitialMembersAdvice
	case r.Data == "":
		return "a server other than witan answers there", healthlog.InitialMembersAdvice
	case r.Data != peer.DataNone:
		return "it holds data", noQuorumAdvice
	case r.foreignTo(id):
		return "it has other settings", healthlog.InitialMembersAdvice
	case r.Member != founder:
		return "another member answers there", "give each member its own address in --initial-cluster"
	}
	return "", ""
}

// join makes one attempt to join the cluster that some of the responses describe.
func (w *waiter) join(ctx context.Context, responses []response) (*datadir.Identity, error) {
	chosen := responses[slices.IndexFunc(responses, response.established)]
	members := slices.DeleteFunc(slices.Clone(chosen.Members), func(m peer.Member) bool { return m.IsLearner || w.nonce != 0 && m.Name == "" })
	quorum := len(members)/2 + 1
	missing := w.absent(members, responses)
	if len(members)-len(missing) < quorum { // the others may not be in --initial-cluster
		unasked := slices.DeleteFunc(urlsOf(members), func(u string) bool {
			return slices.ContainsFunc(responses, func(r response) bool { return r.url == u })
		})
		isChosen := func(r response) bool { return r.Cluster == chosen.Cluster }
		responses = append(responses, screen(w.ask(ctx, unasked, w.queryTimeout()), isChosen)...)
		missing = w.absent(members, responses)
	}
	running := slices.DeleteFunc(responses, func(r response) bool { return !r.established() })
	if err := checkOneBootstrap(running); err != nil {
		if w.report(err.Error(), healthlog.OtherBootstrapAdvice) {
			w.Log.Warn().Err(err).Str("help", healthlog.OtherBootstrapAdvice).Msg("this member does not join, because the others are of different foundings")
		}
		return nil, err
	}
	if i := slices.IndexFunc(running, func(r response) bool { return r.Cluster != running[0].Cluster }); i >= 0 {
		err := fmt.Errorf("%s and %s are members of different clusters", running[0].url, running[i].url)
		w.warn(err.Error(), "stop the members of the unwanted cluster, such as the one from before a restore, or wait for DNS if a record is stale")
		return nil, err
	}
	responding := len(members) - len(missing)
	if responding < quorum {
		reason := fmt.Sprintf("it has no data, and only %d of %d members of its cluster answer, which is no quorum to take it in; missing: %s",
			responding, len(members), strings.Join(missing, ", "))
		if w.report(reason, noQuorumAdvice) {
			w.Log.Warn().Str("reason", reason).Str("help", noQuorumAdvice).Msg("the cluster cannot accept this member: it has no quorum")
		}
	}
	// Try even so: members that have never started are listed, but do not count for the quorum.
	joined, err := w.requestJoin(ctx, admittingFirst(running), peer.JoinRequest{
		Add: true, Replace: w.ReplaceLostSelf, Nonce: w.nonce, SharesToken: slices.ContainsFunc(running, w.sharesToken),
	})
	switch {
	case err == nil || responding < quorum || ctx.Err() != nil || errors.As(err, new(*peer.RefusedError)):
	case w.nonce != 0:
		first, _, _ := strings.Cut(err.Error(), "\n") // each member gives its reason
		w.warn(first, "it keeps trying")
	case w.report("it waits to be taken in by its cluster", err.Error()):
		w.Log.Info().Err(err).Msg("the cluster has not accepted this member yet")
	}
	return joined, err
}

// admittingFirst puts the members that let any process add itself before the others, whose refusal would be final.
func admittingFirst(responses []response) []response {
	var admitting, others []response
	for _, r := range responses {
		if r.AdmitsAll {
			admitting = append(admitting, r)
		} else {
			others = append(others, r)
		}
	}
	return append(admitting, others...)
}

// absent describes the members of a running cluster that do not respond with their data.
func (w *waiter) absent(members []peer.Member, responses []response) (missing []string) {
	for _, m := range members {
		switch r := responseOf(m, responses); {
		case len(r.Members) > 0:
		case membership.SameURLs(m.PeerURLs, w.PeerURLs):
			missing = append(missing, describeAbsent(m, "this member"))
		case r.err != nil:
			missing = append(missing, describeAbsent(m, healthlog.ShortReason(r.err)))
		default:
			missing = append(missing, describeAbsent(m, peer.ErrNoData.Error()))
		}
	}
	slices.Sort(missing)
	return missing
}

func describeAbsent(m peer.Member, why string) string {
	return fmt.Sprintf("%s (%s)", describeMembers([]peer.Member{m}), why)
}
