package healthlog

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/util/beat"
)

const (
	leaderPollInterval = 500 * time.Millisecond
	// maxDelay is the number of grace periods after which new leaders are logged even if other
	// groups are still changing.
	maxDelay = 10
)

// groupLeader is the leader of one group at one moment.
type groupLeader struct {
	group  string
	leader uint64 // 0 if unknown
	term   uint64
	since  time.Time
}

func (g groupLeader) unknown() bool { return g.leader == 0 }

// takeover is a set of groups that have the same new leader. It makes one log line.
type takeover struct {
	leader uint64
	before []uint64 // their previous leaders
	groups []string
	terms  []uint64
}

// leaderTracker decides when to log leader changes. It waits until they have settled, because they
// come in bursts: all groups of a member that stops or crashes get new leaders within seconds.
type leaderTracker struct {
	grace    time.Duration
	reported map[string]uint64 // the last logged leader, by group
	lost     time.Time         // start of a leaderless period longer than grace, or zero
}

// next compares leads with the leaders logged so far. It returns the takeovers to log, by new
// leader, and the length of a leaderless period that has just ended, or 0.
func (l *leaderTracker) next(now time.Time, leads []groupLeader) (takeovers map[uint64]*takeover, recovered time.Duration) {
	var changed []groupLeader
	lost := now
	for _, g := range leads {
		if g.leader == 0 && g.since.Before(lost) {
			lost = g.since
		} else if g.leader != 0 && g.leader != l.reported[g.group] {
			changed = append(changed, g)
		}
	}
	leaderless := slices.ContainsFunc(leads, groupLeader.unknown)
	switch {
	case leaderless && l.lost.IsZero() && now.Sub(lost) >= l.grace:
		l.lost = lost
	case !leaderless && !l.lost.IsZero():
		recovered, l.lost = now.Sub(l.lost), time.Time{}
	}
	if l.due(now, changed, leaderless) {
		takeovers = l.markReported(changed)
	}
	return takeovers, recovered
}

// due reports whether the changes have settled, or have waited too long to be logged.
func (l *leaderTracker) due(now time.Time, changed []groupLeader, leaderless bool) bool {
	if len(changed) == 0 {
		return false
	}
	byTime := func(a, b groupLeader) int { return a.since.Compare(b.since) }
	first, last := slices.MinFunc(changed, byTime), slices.MaxFunc(changed, byTime)
	return !leaderless && now.Sub(last.since) >= l.grace || now.Sub(first.since) >= maxDelay*l.grace
}

// markReported records the changes as logged, and groups them by new leader.
func (l *leaderTracker) markReported(changed []groupLeader) map[uint64]*takeover {
	out := map[uint64]*takeover{}
	for _, g := range changed {
		t := out[g.leader]
		if t == nil {
			t = &takeover{leader: g.leader}
			out[g.leader] = t
		}
		t.groups, t.terms = append(t.groups, g.group), append(t.terms, g.term)
		if old := l.reported[g.group]; old != 0 && !slices.Contains(t.before, old) {
			t.before = append(t.before, old)
		}
		l.reported[g.group] = g.leader
	}
	return out
}

// watchLeaders logs leader changes and lost quorums, until ctx ends.
func (m *Monitor) watchLeaders(ctx context.Context) {
	l := leaderTracker{grace: m.grace(), reported: map[string]uint64{}}
	q := quorumState{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(leaderPollInterval):
		}
		leads := m.leads()
		takeovers, recovered := l.next(time.Now(), leads)
		if recovered > 0 {
			m.Log.Info().Stringer("after", recovered.Round(time.Second)).Msg("there is a quorum and a leader again")
		}
		for _, leader := range slices.Sorted(maps.Keys(takeovers)) {
			m.logTakeover(takeovers[leader])
		}
		if slices.ContainsFunc(leads, groupLeader.unknown) {
			m.checkQuorum(ctx, &q, l.lost)
		} else {
			q = quorumState{}
		}
	}
}

// leads returns the current leader of every group.
func (m *Monitor) leads() []groupLeader {
	var out []groupLeader
	for _, g := range m.Replicas() {
		info := g.LeaderInfo()
		out = append(out, groupLeader{g.Name(), info.ID, info.Term, cmp.Or(info.Since, m.Started)})
	}
	return out
}

func (m *Monitor) logTakeover(t *takeover) {
	if only, _ := m.Members.OnlyMember(t.leader); only && len(t.before) == 0 {
		return // a single member always leads
	}
	var before []string
	for _, old := range t.before {
		before = append(before, m.Directory.NameOf(old))
	}
	text := "another member leads now"
	if t.leader == m.Meta.Self {
		text = "this member leads now"
	}
	fields := m.Log.With().Str("leader", m.Directory.NameOf(t.leader)).Strs("groups", t.groups).Uints64("terms", t.terms)
	if len(before) > 0 {
		fields = fields.Strs("before", before)
	}
	log := fields.Logger()
	log.Info().Msg(text)
}
