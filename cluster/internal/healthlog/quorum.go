package healthlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/tlserror"
)

const (
	// The intervals between probes while there is no leader. A starting member probes more often,
	// because it shows the result to clients.
	quorumProbeInterval = 5 * time.Second
	startProbeInterval  = time.Second
)

// LostQuorumAdvice is what to do when members do not come back.
const LostQuorumAdvice = "start the missing members, each from the data directory that it last served from; " +
	"only if most members have lost their data for good, stop the others and run witan recover " +
	"on their data directories (or start one with --force-new-cluster), or restore a backup (witan restore)"

// movedAdvice is what to do when too few members can be reached for a change of their peer URLs.
const movedAdvice = "if most members have lost their old addresses for good, stop all members, and run witan recover on their data directories, " +
	"which names the steps without a quorum; with a cluster key, first list the new addresses in --join on every member, which needs no recovery"

// InitialMembersAdvice tells the operator what to do when initial members have different settings.
const InitialMembersAdvice = "--initial-cluster, --initial-cluster-token and --groups must be the same on all members that found a cluster; " +
	"correct those of the member that is wrong and start it again with an empty data directory; move the old directory aside, because it may hold keys"

// OtherClusterAdvice is what to do when another cluster responds at a member's address.
const OtherClusterAdvice = "if that member has moved and its DNS record is stale, wait for DNS; otherwise " + InitialMembersAdvice

// PeerPortAdvice is what to do about peer.ErrNotPeerPort.
const PeerPortAdvice = "--initial-cluster and --initial-advertise-peer-urls need the port of --listen-peer-urls (usually 2380), not the client port (usually 2379); " +
	"if this cluster has never served, correct both flags on all members, move their data directories aside, and start them again"

const proxyAdvice = "no data is at fault; remove the HTTP proxy from the peer ports or correct it, and the members reconnect by themselves"

// RestoredAdvice is what to do when too few members were restored from a backup.
const RestoredAdvice = "stop the members without data, run witan restore on them with the same backup and settings, and start them again; " +
	"or restore one member with an --initial-cluster of itself alone, and let the others join it"

// OtherBootstrapAdvice is what to do when members have the same cluster id but different data.
const OtherBootstrapAdvice = "the cluster was founded again with the same flags or by a recovery, and the two foundings have different keys; nothing is deleted or merged; " +
	"to keep a cluster that serves, move only the data directories of the other founding aside, and start those members again; " +
	"otherwise stop all members, see what each data directory holds with witan recover DIR, and move those of the unwanted founding away"

// quorumState is the memory of checkQuorum during one leaderless period.
type quorumState struct {
	probed      time.Time // when the other voters were last probed
	reported    bool
	missing     []string  // the names in the last report
	help        string    // and its advice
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
	help := m.quorumAdvice(absences, enough)
	if starting {
		m.Waiting(waitsFor(enough, missing, help))
	}
	if !enough {
		q.enoughSince = time.Time{}
	} else if q.enoughSince.IsZero() {
		q.enoughSince = now
	}
	electing := enough && now.Sub(q.enoughSince) < m.grace() // give the election time
	if since.IsZero() || electing || q.reported && slices.Equal(names, q.missing) && help == q.help {
		return
	}
	q.reported, q.missing, q.help = true, names, help
	log := m.Log.With().Str("since", since.UTC().Format(time.RFC3339)).Strs("missing", missing).Logger()
	switch {
	case enough && help == "":
		log.Warn().Msg("there is no leader though enough members can be reached; writes fail until one is elected")
	case enough:
		log.Warn().Str("help", help).Msg("there is no leader, and the others may look for this member at the wrong peer URLs")
	case failedWith(absences, peer.ErrOtherFounding):
		log.Error().Str("help", help).Msg("waiting for a quorum of members, some of which are of another founding")
	case starting && failedWith(absences, peer.ErrOtherCluster):
		log.Warn().Str("help", help).Msg("waiting for a quorum of members, some of which are of another cluster")
	case starting:
		log.Warn().Str("help", help).Msg("waiting for a quorum of members")
	default:
		log.Warn().Str("help", help).Msg("the quorum is lost; writes fail until enough members are back")
	}
}

// quorumAdvice says what to do about a missing leader. It is "" if an election should bring one.
func (m *Monitor) quorumAdvice(absences []absence, enough bool) string {
	urls := m.ownURLProblem()
	if enough {
		return urls
	}
	for _, a := range absences {
		urls = cmp.Or(urls, m.urlProblem(a.member.ID, a.member.PeerURLs, a.reason))
	}
	switch starting := m.starting(); {
	case failedWith(absences, peer.ErrOtherFounding):
		return OtherBootstrapAdvice
	case slices.ContainsFunc(absences, func(a absence) bool { return tlserror.IsOutOfDate(a.reason) }):
		return "check the clocks of the machines, and synchronize them with NTP; if they are right, renew the certificate"
	case failedWith(absences, peer.ErrProxied):
		return proxyAdvice
	case failedWith(absences, peer.ErrNotPeerPort) && !m.Directory.Published():
		return PeerPortAdvice
	case urls != "":
		return urls + "; start any member that is down; " + movedAdvice
	case starting && m.Restored && (failedWith(absences, peer.ErrNoData) || failedWith(absences, peer.ErrOtherCluster)):
		return "this member holds a restored backup; " + RestoredAdvice
	case starting && failedWith(absences, peer.ErrOtherCluster):
		return OtherClusterAdvice
	}
	return LostQuorumAdvice
}

func failedWith(absences []absence, reason error) bool {
	return slices.ContainsFunc(absences, func(a absence) bool { return errors.Is(a.reason, reason) })
}

// otherVoters returns the other voters of the meta group, and the number of all its voters. Until
// this member knows the voters, it assumes that all members but the learners vote.
func (m *Monitor) otherVoters() (others []peer.Member, all int) {
	others = m.Directory.Others()
	voters := m.Meta.Voters()
	if len(voters) == 0 {
		others = slices.DeleteFunc(others, func(other peer.Member) bool { return other.IsLearner })
		return others, len(others) + 1
	}
	return slices.DeleteFunc(others, func(other peer.Member) bool { return !slices.Contains(voters, other.ID) }), len(voters)
}

// waitsFor describes what a starting member is waiting for.
func waitsFor(enough bool, missing []string, help string) string {
	switch {
	case !enough:
		return fmt.Sprintf("it waits for a quorum of the members; missing: %s; %s", strings.Join(missing, ", "), help)
	case help != "":
		return "it waits until the members have a leader; " + help
	}
	return "it waits until the members have a leader"
}

// absence is a member that does not respond, with the reason.
type absence struct {
	member peer.Member
	reason error
}

// String returns "name=URLs (reason)".
func (a absence) String() string {
	return fmt.Sprintf("%s=%s (%s)", a.member.Name, strings.Join(a.member.PeerURLs, ","), ShortReason(a.reason))
}

// ShortReason reduces a connection error to its cause, without the address.
func ShortReason(err error) string {
	whole := err
	if request, ok := errors.AsType[*url.Error](err); ok {
		whole = request.Err
	}
	return cmp.Or(networkReason(err), whole.Error())
}

// PublicReason is ShortReason for a label of a metric. It has few values, and never quotes the server at a peer URL.
func PublicReason(err error) string {
	switch {
	case tlserror.IsOutOfDate(err):
		return formats.OutOfDate
	case errors.Is(err, peer.ErrStalled):
		return formats.Stalled
	case errors.Is(err, peer.ErrProxied):
		return formats.Proxied
	}
	if _, refused := errors.AsType[*tlserror.RefusedError](err); refused {
		return "a certificate is refused"
	}
	for _, reason := range []error{peer.ErrExpelled, peer.ErrForeignData, peer.ErrOtherCluster, peer.ErrOtherFounding, peer.ErrTooOld} {
		if errors.Is(err, reason) {
			return reason.Error()
		}
	}
	return cmp.Or(networkReason(err), "the handshake fails")
}

// networkReason returns "" unless err means that no member is found at an address.
func networkReason(err error) string {
	var number syscall.Errno
	var lookup *net.DNSError
	var timeout net.Error
	switch {
	case errors.Is(err, peer.ErrScheme): // the errors of other URLs may be joined to it
		_, text, _ := strings.Cut(err.Error(), peer.ErrScheme.Error()+": ")
		text, _, _ = strings.Cut(text, "\n")
		return text
	case errors.Is(err, peer.ErrNoData):
		return peer.ErrNoData.Error()
	case errors.Is(err, peer.ErrNotPeerPort):
		return peer.ErrNotPeerPort.Error()
	case errors.As(err, &lookup):
		return "its name does not resolve"
	case errors.As(err, &number):
		return number.Error()
	case errors.As(err, &timeout) && timeout.Timeout():
		return "no answer"
	}
	return ""
}

// absent probes members concurrently and returns the unreachable ones, sorted by name.
func (m *Monitor) absent(ctx context.Context, others []peer.Member) []absence {
	reasons := make([]error, len(others))
	var wg sync.WaitGroup
	for i, other := range others {
		wg.Go(func() {
			// A member that gets the question and cannot send its answer is not the missing one.
			if err := m.Transport.Check(ctx, other.ID); m.Transport.Link(other.ID).Err != nil {
				reasons[i] = err
			}
		})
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
