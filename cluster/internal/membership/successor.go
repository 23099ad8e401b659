package membership

import (
	"context"
	"slices"
	"time"

	"github.com/witan-kv/witan/cluster/internal/replica"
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
// returns the first candidate that proves ready. If none does, it returns the best that has responded, or 0.
func (m *Manager) Successor(ctx context.Context, candidates []uint64, groups ...*replica.Replica) (member uint64, ready bool) {
	ctx, cancel := context.WithTimeout(ctx, min(max(probeTimeout, m.MetaGroup.ElectionTimeout), maxSuccessorSearch))
	defer cancel()
	type verdict struct {
		member  uint64
		fitness fitness
	}
	verdicts, asked := make(chan verdict), 0
	for _, id := range candidates {
		record, _ := m.State.Record(id)
		if _, alive := m.Transport.Alive(id); !alive || record.Leaving {
			continue
		}
		for _, u := range m.Directory.Addresses(id) {
			asked++
			go func() { verdicts <- verdict{id, m.examine(ctx, id, u, groups)} }()
		}
	}
	var best verdict
	for range asked {
		if v := <-verdicts; v.fitness > best.fitness {
			best = v
		}
		if best.fitness == fit {
			cancel()
		}
	}
	return best.member, best.fitness == fit
}

// examine asks a member at one of its peer URLs. Transport.Alive is not enough: it lags seconds behind a stop.
func (m *Manager) examine(ctx context.Context, id uint64, peerURL string, groups []*replica.Replica) fitness {
	d, err := m.Dialer.Describe(ctx, peerURL)
	switch {
	case err != nil || d.Member != id && d.Member != 0:
		return unreachable
	case !m.keepsUp(ctx, id, groups):
		return lagging
	case !d.InSync || d.Resting:
		return busy
	}
	return fit
}

// keepsUp reports whether a member votes in the groups, and within a tick has all that is committed now.
func (m *Manager) keepsUp(ctx context.Context, id uint64, groups []*replica.Replica) bool {
	voters, commits := replica.VotersByShard(m.MetaGroup.Host), map[uint64]uint64{}
	for _, r := range groups {
		if !slices.Contains(voters[r.Shard], id) {
			return false
		}
		at, _ := r.Host.Position(r.Shard)
		commits[r.Shard] = at.Commit
	}
	lags := func(r *replica.Replica) bool { return m.Transport.Acknowledged(id, r.Shard) < commits[r.Shard] }
	for deadline := time.Now().Add(m.MetaGroup.Tick); slices.ContainsFunc(groups, lags); time.Sleep(ackPoll) {
		if ctx.Err() != nil || time.Now().After(deadline) {
			return false
		}
	}
	return true
}
