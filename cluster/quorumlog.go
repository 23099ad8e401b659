package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/peer"
)

const (
	// absentAgain is how often it is looked who is missing while there is no quorum,
	// and absentStarting while clients of a member that starts are told.
	absentAgain    = 5 * time.Second
	absentStarting = time.Second
)

// lostAdvice is what to do when members do not come back.
const lostAdvice = "start the missing members; only if most members have lost their data for good, start one that has its data " +
	"with --force-new-cluster, or restore a backup (witan restore)"

// quorumLog finds out why there is no leader: who is missing. The log is told
// once, and again when others are missing.
type quorumLog struct {
	n       *Node
	looked  time.Time
	said    bool
	missing []string  // that were told
	enough  time.Time // since when enough members can be reached, or zero
}

// look is called while a group has no leader, and given since when if that is for the log to tell.
func (q *quorumLog) look(ctx context.Context, since time.Time) {
	starting, pause := !q.n.life.Reached(lifecycle.Serving), absentAgain
	if starting {
		pause = absentStarting
	}
	if since.IsZero() && !starting || time.Since(q.looked) < pause {
		return
	}
	others, all := q.n.otherVoters()
	absences := q.n.absent(ctx, others)
	now := time.Now()
	if q.looked = now; ctx.Err() != nil {
		return
	}
	var names, missing []string
	for _, a := range absences {
		names, missing = append(names, a.member.Name), append(missing, a.String())
	}
	enough := all-len(missing) >= all/2+1
	if starting {
		q.n.waits(waitsFor(enough, missing))
	}
	if !enough {
		q.enough = time.Time{}
	} else if q.enough.IsZero() {
		q.enough = now
	}
	electing := enough && now.Sub(q.enough) < q.n.cfg.patience() // which takes a moment
	if since.IsZero() || electing || q.said && slices.Equal(names, q.missing) {
		return
	}
	q.said, q.missing = true, names
	log := q.n.log.With().Str("since", since.UTC().Format(time.RFC3339)).Strs("missing", missing).Logger()
	strange := func(a absence) bool { return errors.Is(a.reason, peer.ErrOtherCluster) }
	switch {
	case enough:
		log.Warn().Msg("there is no leader though enough members can be reached; writes fail until one is elected")
	case starting && slices.ContainsFunc(absences, strange):
		log.Warn().Str("help", foundersAdvice).Msg("waiting for a quorum of members, some of which are of another cluster")
	case starting:
		log.Warn().Str("help", lostAdvice).Msg("waiting for a quorum of members")
	default:
		log.Warn().Str("help", lostAdvice).Msg("the quorum is lost; writes fail until enough members are back")
	}
}

// otherVoters lists the other members that vote, and says how many voters there are. As long as this member does not know who votes, all do.
func (n *Node) otherVoters() (others []Member, all int) {
	others = n.otherMembers()
	voters := n.metaGroup.Voters()
	if len(voters) == 0 {
		return others, len(others) + 1
	}
	return slices.DeleteFunc(others, func(m Member) bool { return !slices.Contains(voters, m.ID) }), len(voters)
}

// waitsFor says what keeps a start from going on.
func waitsFor(enough bool, missing []string) string {
	if enough {
		return "it waits until the members have a leader"
	}
	return fmt.Sprintf("it waits for a quorum of the members; missing: %s", strings.Join(missing, ", "))
}
