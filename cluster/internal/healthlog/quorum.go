package healthlog

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cluster/peer"
)

const (
	// The intervals between probes while there is no leader. A starting member probes more often,
	// because it shows the result to clients.
	quorumProbeInterval = 5 * time.Second
	startProbeInterval  = time.Second
)

// LostQuorumAdvice is what to do when members do not come back.
const LostQuorumAdvice = "start the missing members; only if most members have lost their data for good, start one that has its data " +
	"with --force-new-cluster, or restore a backup (witan restore)"

// FoundersAdvice tells the operator what to do when founders have computed different cluster ids.
const FoundersAdvice = "--initial-cluster and --initial-cluster-token must be the same on all members that found a cluster; " +
	"correct those of the member that is wrong and start it again with an empty data directory"

// quorumState is the memory of checkQuorum during one leaderless period.
type quorumState struct {
	probed      time.Time // when the other voters were last probed
	reported    bool
	missing     []string  // the names in the last report
	enoughSince time.Time // since when a quorum is reachable, or zero
}

// checkQuorum finds out which voters are missing while a group has no leader. It logs them once,
// and again when the set changes. since is the start of the leaderless period, or zero during the
// grace period, in which nothing is logged.
func (m *Monitor) checkQuorum(ctx context.Context, q *quorumState, since time.Time) {
	starting, pause := m.starting(), quorumProbeInterval
	if starting {
		pause = startProbeInterval
	}
	if since.IsZero() && !starting || time.Since(q.probed) < pause {
		return
	}
	others, all := m.otherVoters()
	absences := m.absent(ctx, others)
	now := time.Now()
	if q.probed = now; ctx.Err() != nil {
		return
	}
	var names, missing []string
	for _, a := range absences {
		names, missing = append(names, a.member.Name), append(missing, a.String())
	}
	enough := all-len(missing) >= all/2+1
	if starting {
		m.Waiting(waitsFor(enough, missing))
	}
	if !enough {
		q.enoughSince = time.Time{}
	} else if q.enoughSince.IsZero() {
		q.enoughSince = now
	}
	electing := enough && now.Sub(q.enoughSince) < m.grace() // give the election time
	if since.IsZero() || electing || q.reported && slices.Equal(names, q.missing) {
		return
	}
	q.reported, q.missing = true, names
	log := m.Log.With().Str("since", since.UTC().Format(time.RFC3339)).Strs("missing", missing).Logger()
	foreign := func(a absence) bool { return errors.Is(a.reason, peer.ErrOtherCluster) }
	switch {
	case enough:
		log.Warn().Msg("there is no leader though enough members can be reached; writes fail until one is elected")
	case starting && slices.ContainsFunc(absences, foreign):
		log.Warn().Str("help", FoundersAdvice).Msg("waiting for a quorum of members, some of which are of another cluster")
	case starting:
		log.Warn().Str("help", LostQuorumAdvice).Msg("waiting for a quorum of members")
	default:
		log.Warn().Str("help", LostQuorumAdvice).Msg("the quorum is lost; writes fail until enough members are back")
	}
}

// otherVoters returns the other voters of the meta group, and the number of all its voters. Until
// this member knows the voters, it assumes that all members vote.
func (m *Monitor) otherVoters() (others []peer.Member, all int) {
	others = m.Directory.Others()
	voters := m.Replicas[0].Voters()
	if len(voters) == 0 {
		return others, len(others) + 1
	}
	return slices.DeleteFunc(others, func(other peer.Member) bool { return !slices.Contains(voters, other.ID) }), len(voters)
}

// waitsFor describes what a starting member is waiting for.
func waitsFor(enough bool, missing []string) string {
	if enough {
		return "it waits until the members have a leader"
	}
	return fmt.Sprintf("it waits for a quorum of the members; missing: %s", strings.Join(missing, ", "))
}

// absence is a member that does not accept a raft connection, with the reason.
type absence struct {
	member peer.Member
	reason error
}

// String returns "name=URLs (reason)".
func (a absence) String() string {
	return fmt.Sprintf("%s=%s (%s)", a.member.Name, strings.Join(a.member.PeerURLs, ","), shortReason(a.reason))
}

// shortReason reduces a connection error to its cause, without the address.
func shortReason(err error) string {
	var number syscall.Errno
	var timeout net.Error
	switch {
	case errors.As(err, &number):
		return number.Error()
	case errors.As(err, &timeout) && timeout.Timeout():
		return "no answer"
	}
	return err.Error()
}

// absent probes members concurrently and returns the unreachable ones, sorted by name.
func (m *Monitor) absent(ctx context.Context, others []peer.Member) []absence {
	reasons := make([]error, len(others))
	var wg sync.WaitGroup
	for i, other := range others {
		wg.Go(func() { reasons[i] = m.Transport.Probe(ctx, other.ID) })
	}
	wg.Wait()
	var out []absence
	for i, other := range others {
		if reasons[i] != nil {
			out = append(out, absence{other, reasons[i]})
		}
	}
	slices.SortFunc(out, func(a, b absence) int { return strings.Compare(a.member.Name, b.member.Name) })
	return out
}
