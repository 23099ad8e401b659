package peer

import (
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/raftfilter"
)

// This file connects the transport to raftfilter, which decides what happens to each raft message.

// Replicas gives the transport the state of this member's replicas, against which it validates
// messages. The methods are called concurrently.
type Replicas interface {
	// Position returns the position of a group's replica, or false if it does not run here.
	Position(shard uint64) (Position, bool)
	// Log returns the last index of a group's log, and the term of the entry at index. The term is
	// 0 if the log does not have that entry.
	Log(shard, index uint64) (last, term uint64, ok bool)
	// Votes reports whether the replica is a voter of its group.
	Votes(shard uint64) bool
	// CheckProposal returns an error if a command that a member proposes must not enter the log.
	CheckProposal(shard, member uint64, c *Claim, command []byte) error
	// Behind is called when a leader expects acknowledged entries that the log no longer has.
	Behind(shard, last, expected uint64)
	// BeginSnapshot is called for each snapshot to or from a member, so that a leader knows for whom to keep its log.
	// abort ends a snapshot that is being sent. Both results may be nil.
	BeginSnapshot(sending bool, member, shard, index uint64, abort func()) (chunk func([]byte), end func(complete bool))
	// PausesSnapshots is that of raftfilter.Config.
	PausesSnapshots(member, shard uint64) bool
	// Removed is that of raftfilter.Config.
	Removed(shard uint64) (commit, term uint64, ok bool)
}

// Position is the state of a replica as it was written to the raft log.
type Position struct {
	Term   uint64
	Commit uint64 // Invariant: never above what the replica knows to be committed
	Last   uint64 // index of the last entry
	Grown  bool   // entries were appended since the replica started
}

// filterReplicas adapts Replicas to raftfilter.Replicas.
type filterReplicas struct{ Replicas }

func (r filterReplicas) Position(shard uint64) (raftfilter.Position, bool) {
	if r.Replicas == nil { // a transport that only sends has no log to wait for
		return raftfilter.Position{Term: math.MaxUint64, Last: math.MaxUint64}, false
	}
	p, ok := r.Replicas.Position(shard)
	return raftfilter.Position(p), ok
}

func newFilter(t *Transport) *raftfilter.Filter {
	cfg := raftfilter.Config{
		Boots: t.cfg.Origin.Boots, Replicas: filterReplicas{t.cfg.Replicas}, Rejected: t.logRejected,
		Heartbeat: t.cfg.Heartbeat, Applied: t.cfg.Applied, MaxUnapplied: t.cfg.MaxUnapplied,
	}
	if r := t.cfg.Replicas; r != nil {
		cfg.PausesSnapshots = r.PausesSnapshots
		cfg.Removed, cfg.Reply = r.Removed, t.reply
	}
	if t.cfg.RoundTrip != nil {
		cfg.RoundTrip = func(member, shard uint64, sent, answered time.Duration) {
			t.backlogs.answer(remoteReplica{member, shard}, sent)
			t.cfg.RoundTrip(member, answered-sent)
		}
	}
	return raftfilter.New(cfg)
}

func newBatch(cluster, from uint64, messages ...pb.Message) pb.MessageBatch {
	return pb.MessageBatch{DeploymentId: cluster, SourceAddress: Target(from), BinVer: raftio.TransportBinVersion, Requests: messages}
}

// receiveBatch gives a batch to raft, through the filter. It returns an error, which ends the connection,
// if the batch names a wrong cluster, sender or receiver.
func (t *Transport) receiveBatch(sender *caller, batch pb.MessageBatch) error {
	if batch.DeploymentId != t.cfg.Cluster || batch.SourceAddress != Target(sender.from) || batch.BinVer != raftio.TransportBinVersion {
		return fmt.Errorf("peer: a batch of %.20q came from %x", batch.SourceAddress, sender.from)
	}
	for i := range batch.Requests {
		if m := &batch.Requests[i]; m.From != sender.from || m.To != t.cfg.Self {
			return fmt.Errorf("peer: a message from %x to %x came from %x", m.From, m.To, sender.from)
		}
	}
	checkProposal := func(shard uint64, command []byte) error {
		return t.cfg.Replicas.CheckProposal(shard, sender.from, sender.claim, command)
	}
	var later []raftfilter.Delayed
	batch.Requests, later = t.filter.Receive(batch.Requests, checkProposal, time.Since(t.epoch))
	t.reportElections(batch.Requests)
	t.messages(batch)
	for _, d := range later {
		t.wg.Go(func() {
			select {
			case <-t.ctx.Done():
			case <-time.After(d.Delay):
				t.messages(newBatch(t.cfg.Cluster, sender.from, d.Message))
			}
		})
	}
	return nil
}

// Acknowledged returns how far a member has confirmed a shard's log while this one last led the shard.
func (t *Transport) Acknowledged(member, shard uint64) uint64 {
	return t.filter.Acknowledged(member, shard)
}

// logRejected logs a dropped message, as often as AllowLog permits.
func (t *Transport) logRejected(m *pb.Message, err error) {
	if !errors.Is(err, ErrRelayed) && t.AllowLog(m.From) {
		t.cfg.Logger.Warn().Err(err).Str("member", Target(m.From)).Uint64("shard", m.ShardID).Int32("type", int32(m.Type)).
			Uint64("term", m.Term).Uint64("logIndex", m.LogIndex).Msg("a raft message of another member is refused")
	}
}
