package cluster

import (
	"context"
	"maps"
	"slices"
	"time"
)

// The log tells who leads, and when nobody does, for whoever is on call. Changes
// that come together make one line: a member that stops gives all its groups away,
// and the groups of one that is killed have other leaders within seconds.

const (
	// leaderPatience is how long there must be no leader, or no change of leaders, before
	// that is told; and at least leaderElections election time-outs, since an election may fail once.
	leaderPatience  = time.Second
	leaderElections = 3
	// leaderLate is after how many times the patience changes are told though more go on.
	leaderLate = 10
	// leaderLook is how often leaders are looked at.
	leaderLook = 500 * time.Millisecond
)

// patience is how long something must last before the log tells it.
func (c *Config) patience() time.Duration {
	return max(leaderPatience, leaderElections*c.ElectionTimeout)
}

// lead is who leads a group.
type lead struct {
	group  string
	leader uint64 // 0 if nobody does
	term   uint64
	since  time.Time
}

// takeover is groups that have come under one leader.
type takeover struct {
	leader uint64
	before []uint64 // who led them until then
	groups []string
	terms  []uint64
}

// leaderLog is what was told of leaders.
type leaderLog struct {
	patience time.Duration
	told     map[string]uint64 // by group: its leader
	lost     time.Time         // since when a group has had no leader, if that was told, or zero
}

// next compares the leaders with what was told of them. It returns the takeovers
// to tell, by leader, and after which time there is a leader again, 0 if that is no news.
func (l *leaderLog) next(now time.Time, leads []lead) (takeovers map[uint64]*takeover, back time.Duration) {
	var changed []lead
	lost := now
	for _, g := range leads {
		if g.leader == 0 && g.since.Before(lost) {
			lost = g.since
		} else if g.leader != 0 && g.leader != l.told[g.group] {
			changed = append(changed, g)
		}
	}
	leaderless := slices.ContainsFunc(leads, func(g lead) bool { return g.leader == 0 })
	switch {
	case leaderless && l.lost.IsZero() && now.Sub(lost) >= l.patience:
		l.lost = lost
	case !leaderless && !l.lost.IsZero():
		back, l.lost = now.Sub(l.lost), time.Time{}
	}
	if l.due(now, changed, leaderless) {
		takeovers = l.tell(changed)
	}
	return takeovers, back
}

// due reports whether changes are to be told: when they seem to be over, or go on for long.
func (l *leaderLog) due(now time.Time, changed []lead, leaderless bool) bool {
	if len(changed) == 0 {
		return false
	}
	byTime := func(a, b lead) int { return a.since.Compare(b.since) }
	first, last := slices.MinFunc(changed, byTime), slices.MaxFunc(changed, byTime)
	return !leaderless && now.Sub(last.since) >= l.patience || now.Sub(first.since) >= leaderLate*l.patience
}

func (l *leaderLog) tell(changed []lead) map[uint64]*takeover {
	out := map[uint64]*takeover{}
	for _, g := range changed {
		t := out[g.leader]
		if t == nil {
			t = &takeover{leader: g.leader}
			out[g.leader] = t
		}
		t.groups, t.terms = append(t.groups, g.group), append(t.terms, g.term)
		if old := l.told[g.group]; old != 0 && !slices.Contains(t.before, old) {
			t.before = append(t.before, old)
		}
		l.told[g.group] = g.leader
	}
	return out
}

// runLeaderLog writes the lines about leaders and quorums until ctx ends.
func (n *Node) runLeaderLog(ctx context.Context) {
	ticker := time.NewTicker(leaderLook)
	defer ticker.Stop()
	l := leaderLog{patience: n.cfg.patience(), told: map[string]uint64{}}
	q := quorumLog{n: n}
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		leads := n.leads()
		takeovers, back := l.next(time.Now(), leads)
		if back > 0 {
			n.log.Info().Stringer("after", back.Round(time.Second)).Msg("there is a quorum and a leader again")
		}
		for _, leader := range slices.Sorted(maps.Keys(takeovers)) {
			n.tellTakeover(takeovers[leader])
		}
		if slices.ContainsFunc(leads, func(g lead) bool { return g.leader == 0 }) {
			q.look(ctx, l.lost)
		} else {
			q = quorumLog{n: n}
		}
	}
}

// leads returns who leads the meta group and each key group.
func (n *Node) leads() []lead {
	var out []lead
	for _, g := range n.raftGroups() {
		leader, term, _ := g.Leader()
		since := g.LeaderInfo().Since
		if since.IsZero() {
			since = n.started
		}
		out = append(out, lead{g.Name(), leader, term, since})
	}
	return out
}

func (n *Node) tellTakeover(t *takeover) {
	var before []string
	for _, old := range t.before {
		before = append(before, n.nameOf(old))
	}
	text := "another member leads now"
	if t.leader == n.id.MemberID {
		text = "this member leads now"
	}
	fields := n.log.With().Str("leader", n.nameOf(t.leader)).Strs("groups", t.groups).Uints64("terms", t.terms)
	if len(before) > 0 {
		fields = fields.Strs("before", before)
	}
	log := fields.Logger()
	log.Info().Msg(text)
}
