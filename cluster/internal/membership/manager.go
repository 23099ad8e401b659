package membership

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
)

// probeTimeout limits the check whether members are reachable, unless the election timeout is longer.
const probeTimeout = time.Second

// Manager changes the table by proposing commands to the meta group. Any member can do so, not only
// the leader. All fields are required.
//
// A Manager is safe for concurrent use. Without a quorum its methods return replica.ErrTimeout, and
// the command may still be applied.
type Manager struct {
	Identity  *datadir.Identity
	State     *State
	Directory *Directory
	MetaGroup *replica.Replica
	Transport *peer.Transport
	Dialer    peer.Dialer
	Strict    bool // reject changes that put the quorum at risk
	Life      *lifecycle.State
	Log       zerolog.Logger
	// Barrier commits an entry without effect in a group with a store. See settle.
	Barrier func(ctx context.Context, shard uint64) error
	// InSync reports whether this member keeps up with the leaders of all groups.
	InSync func() bool

	// A process may add itself if AdmitsAll is set, or if it has the cluster's token. See checkConsent.
	AdmitsAll bool
	Token     string // "" if the operator has chosen none

	MaxLearners *int // nil means no limit
	Offered     int  // the newest cluster version that this member lets the cluster rise to

	toldReplaced atomic.Bool // see NoteRemoval
}

// Add adds a member, and waits until every group has it as a learner.
func (m *Manager) Add(ctx context.Context, urls PeerURLs) (Member, error) {
	return m.add(ctx, urls, m.Strict)
}

func (m *Manager) add(ctx context.Context, urls PeerURLs, strict bool) (Member, error) {
	member := Member{ID: addedMemberID(urls, time.Now()), PeerURLs: urls}
	res, err := m.propose(ctx, &command{
		Op: opAdd, ID: member.ID, PeerURLs: urls, Nonce: rand.Uint64(), Strict: strict,
	})
	if err != nil {
		return Member{}, err
	}
	return member, m.awaitChange(ctx, res.change)
}

// Remove removes a member permanently, and waits until no group has a replica on it.
func (m *Manager) Remove(ctx context.Context, id uint64) error { return m.remove(ctx, id, 0, m.Strict) }

// remove takes the instance number of the directory that replaces the member, or 0.
func (m *Manager) remove(ctx context.Context, id, replacement uint64, strict bool) error {
	if strict {
		if err := m.checkRemoval(ctx, id); err != nil {
			return err
		}
	}
	res, err := m.propose(ctx, &command{Op: opRemove, ID: id, Instance: replacement, Nonce: rand.Uint64()})
	if err != nil {
		return err
	}
	return m.awaitChange(ctx, res.change)
}

// Update replaces the peer URLs of a member. Raft addresses members by id, so no group changes.
func (m *Manager) Update(ctx context.Context, id uint64, urls PeerURLs) error {
	if _, err := m.propose(ctx, &command{Op: opUpdate, ID: id, PeerURLs: urls}); err != nil {
		return err
	}
	return m.settle(ctx, groupid.MetaShard)
}

// settle makes what this member has applied of a group outlast a crash of all members. A replica
// restarts with the voters as of its stored commit index, which may lag, and may then wait for the
// vote of a member that is gone. But each entry is stored with the commit index of its time. So once
// a later entry is committed, every replica that can win an election knows the change.
func (m *Manager) settle(ctx context.Context, shard uint64) error {
	if shard != groupid.MetaShard {
		return m.Barrier(ctx, shard)
	}
	_, err := m.propose(ctx, &command{Op: opReached}) // no change has the id 0
	return err
}

// propose commits a command and waits until this member has applied it. A rejection is returned as an
// error. Commands are idempotent, so it retries until the request times out.
func (m *Manager) propose(ctx context.Context, cmd *command) (result, error) {
	data, err := cmd.encode()
	if err != nil {
		return result{}, err
	}
	g := m.MetaGroup
	ctx, cancel := context.WithTimeoutCause(ctx, g.Timeout, replica.ErrTimeout)
	defer cancel()
	for tries := 1; ; tries++ {
		res, err := proposeOnce(ctx, g, data)
		switch {
		case err == nil && cmd.Op == opRemove && res.status == memberRemoved && tries > 1:
			return result{status: done}, nil // an earlier attempt has removed it
		case err == nil && cmd.Op == opPromote && res.status == notLearner && tries > 1:
			return result{status: done}, nil // or promoted it
		case err == nil && res.status == changePending && (cmd.Op == opAdd || cmd.Op == opAddLearner):
			// Additions at the same time take turns.
			if c := m.State.Table().Change; c != nil && m.awaitChange(ctx, c.ID) != nil {
				return res, res.err()
			}
		case err == nil:
			return res, res.err()
		case !errors.Is(err, replica.ErrRetry):
			return result{}, err
		case ctx.Err() != nil:
			return result{}, context.Cause(ctx)
		}
	}
}

// proposeOnce makes one attempt. It returns replica.ErrRetry if another attempt may succeed.
func proposeOnce(ctx context.Context, g *replica.Replica, data []byte) (result, error) {
	res, err := g.ProposeOnce(ctx, data)
	if err != nil {
		return result{}, err
	}
	return decodeResult(res)
}

// awaitChange waits until all groups have applied a change. After the request timeout it returns an
// *UnfinishedError.
func (m *Manager) awaitChange(ctx context.Context, id uint64) error {
	timer := time.NewTimer(m.MetaGroup.Timeout)
	defer timer.Stop()
	for {
		changed := m.State.Changed()
		table := m.State.Table()
		c := table.Change
		if c == nil || c.ID != id {
			return nil
		}
		var removed <-chan struct{}
		if c.Remove && c.Member == m.Identity.MemberID {
			removed = m.Life.Removed() // it never sees the last step, so another member confirms it
		}
		select {
		case <-changed:
		case <-removed:
			return nil
		case <-timer.C:
			return &UnfinishedError{Member: c.Member, Remove: c.Remove, Groups: table.pendingGroups()}
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-m.Life.Stopped():
			return replica.ErrStopped
		}
	}
}
