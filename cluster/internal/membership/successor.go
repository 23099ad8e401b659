package membership

import (
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/leadrank"
)

// During a transfer the leader drops proposals and ignores other transfers, until the target has won or an
// election timeout has passed. So the target is examined first, while writes still go on.

// fitness ranks the members that could take over a leadership.
type fitness int

const (
	unreachable fitness = iota
	lagging             // it lacks committed entries
	busy                // it starts, installs a snapshot, rests or stops
	fit
)

const (
	// maxSuccessorSearch keeps a silent member from delaying a stop for the whole of a long election timeout.
	maxSuccessorSearch = 5 * time.Second
	ackPoll            = time.Millisecond
)

// Successor chooses among candidates the member that should take over the groups, which this member leads. It
// returns the ready candidate of the highest rank, and among equals the first to respond. If none is ready, it
// returns the best that has responded, or 0.
func (m *Manager) Successor(ctx context.Context, candidates []uint64, groups ...*replica.Replica) (member uint64, ready bool) {
	ctx, cancel := context.WithTimeout(ctx, min(max(probeTimeout, m.MetaGroup.ElectionTimeout), maxSuccessorSearch))
	defer cancel()
	type verdict struct {
		member  uint64
		fitness fitness
	}
	verdicts := make(chan verdict)
	var pending []uint64
	for _, id := range candidates {
		record, _ := m.State.Record(id)
		if _, alive := m.Transport.Alive(id); !alive || record.Leaving {
			continue
		}
		pending = append(pending, id)
		go func() { verdicts <- verdict{id, m.examine(ctx, id, groups)} }()
	}
	var best verdict
	outranksBest := func(id uint64) bool { return m.RankOf(id).Above(m.RankOf(best.member)) }
	for len(pending) > 0 {
		v := <-verdicts
		i := slices.Index(pending, v.member)
		pending = slices.Delete(pending, i, i+1)
		if v.fitness > best.fitness || v.fitness == best.fitness && v.fitness != unreachable && outranksBest(v.member) {
			best = v
		}
		if best.fitness == fit && !slices.ContainsFunc(pending, outranksBest) {
			cancel()
		}
	}
	return best.member, best.fitness == fit
}

// RankOf returns the rank of another voter, by its latest report.
func (m *Manager) RankOf(id uint64) leadrank.Rank {
	return m.Dialer.Ranks.Of(id, m.Directory.OtherVoterIDs())
}

// examine asks a member. Transport.Alive is not enough: it lags seconds behind a stop.
func (m *Manager) examine(ctx context.Context, id uint64, groups []*replica.Replica) fitness {
	inSync, resting, err := m.Transport.Examine(ctx, id)
	switch {
	case err != nil:
		return unreachable
	case !m.votesIn(id, groups) || !m.KeepsUp(ctx, id, groups, m.MetaGroup.Tick):
		return lagging
	case !inSync || resting:
		return busy
	}
	return fit
}

func (m *Manager) votesIn(id uint64, groups []*replica.Replica) bool {
	voters := replica.VotersByShard(m.MetaGroup.Host)
	return !slices.ContainsFunc(groups, func(r *replica.Replica) bool { return !slices.Contains(voters[r.Shard], id) })
}

// KeepsUp reports whether a member has, within patience, all that is committed now in groups that this member leads.
func (m *Manager) KeepsUp(ctx context.Context, id uint64, groups []*replica.Replica, patience time.Duration) bool {
	commits := map[uint64]uint64{}
	for _, r := range groups {
		at, _ := r.Host.Position(r.Shard)
		commits[r.Shard] = at.Commit
	}
	lags := func(r *replica.Replica) bool { return m.Transport.Acknowledged(id, r.Shard) < commits[r.Shard] }
	for deadline := time.Now().Add(patience); slices.ContainsFunc(groups, lags); time.Sleep(ackPoll) {
		if ctx.Err() != nil || time.Now().After(deadline) {
			return false
		}
	}
	return true
}
