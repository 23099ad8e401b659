package peer

import (
	"errors"
	"fmt"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"
)

// Dragonboat trusts its messages. An impossible one makes it panic in one of its own goroutines,
// where we cannot recover. So it gets only messages that a remote replica may send, with values in
// a safe range.
//
// An invalid message is dropped. Its connection stays open, because it also carries valid messages.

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
}

// Position is the state of a replica as it was written to the raft log.
type Position struct {
	Term   uint64
	Commit uint64 // Invariant: never above what the replica knows to be committed
	Last   uint64 // index of the last entry
	Grown  bool   // entries were appended since the replica started
}

const (
	// maxTermLead is how far a message's term may be ahead of this replica's. No member misses so
	// many elections, and an attacker would need 2^44 such steps to overflow the term.
	maxTermLead = 1 << 20
	// maxIndexLead is how many entries a leader may have sent that are not on its own disk yet.
	maxIndexLead = 1 << 24
	// maxIndex is above any real log index, and low enough that sums do not overflow.
	maxIndex = 1 << 62
)

var (
	errTerm    = errors.New("its term is out of range")
	errIndex   = errors.New("its index is out of range")
	errHint    = errors.New("its hint is missing")
	errEntries = errors.New("its entries do not follow each other")
	errPayload = errors.New("it has an unexpected payload")
)

// filter removes the messages that raft must not get from a batch. It returns an error, which ends the connection,
// if the batch names a wrong cluster, sender or receiver.
func (t *Transport) filter(sender *caller, batch *pb.MessageBatch) error {
	if batch.DeploymentId != t.cfg.Cluster || batch.SourceAddress != Target(sender.from) || batch.BinVer != raftio.TransportBinVersion {
		return fmt.Errorf("peer: a batch of %.20q came from %x", batch.SourceAddress, sender.from)
	}
	kept := batch.Requests[:0]
	var more []pb.Message
	for i := range batch.Requests {
		m := &batch.Requests[i]
		if m.From != sender.from || m.To != t.cfg.Self {
			return fmt.Errorf("peer: a message from %x to %x came from %x", m.From, m.To, sender.from)
		}
		p, here := t.cfg.Replicas.Position(m.ShardID)
		if !here {
			continue // the replica has not started yet
		}
		if err := t.check(sender, m, p); err != nil {
			t.logRejected(sender.from, m, err)
			continue
		}
		if t.preVotes.drops(m) {
			continue
		}
		if m.Type == pb.Heartbeat && t.cfg.Heartbeat != nil {
			t.cfg.Heartbeat(m.ShardID, m.From, m.Term)
		}
		if m.Type == pb.Heartbeat && m.Commit > p.Commit {
			more = t.splitHeartbeat(m, p, more)
		}
		more = t.progress.received(m, more)
		t.limitIntake(m)
		kept = append(kept, *m)
	}
	clear(batch.Requests[len(kept):])
	batch.Requests = append(kept, more...)
	return nil
}

// check validates one message.
func (t *Transport) check(sender *caller, m *pb.Message, p Position) error {
	if err := checkHeader(m, p); err != nil {
		return err
	}
	switch m.Type {
	case pb.Replicate:
		return t.checkReplicate(m, p)
	case pb.Propose:
		return t.checkPropose(sender, m)
	case pb.ReplicateResp:
		if !m.Reject && m.LogIndex > p.Last+maxIndexLead {
			return errIndex
		}
	case pb.ReadIndex, pb.LeaderTransfer:
		if m.Hint == 0 {
			return errHint
		}
	}
	return nil
}

// checkHeader validates the fields that all types of messages have.
func checkHeader(m *pb.Message, p Position) error {
	switch m.Type {
	case pb.Propose, pb.ReadIndex, pb.LeaderTransfer, pb.SnapshotReceived:
		if m.Term != 0 { // these go to the leader of any term
			return errTerm
		}
	case pb.NoOP, pb.Replicate, pb.ReplicateResp, pb.RequestVote, pb.RequestVoteResp, pb.Heartbeat, pb.HeartbeatResp,
		pb.ReadIndexResp, pb.TimeoutNow, pb.RateLimit, pb.RequestPreVote, pb.RequestPreVoteResp:
		if m.Term == 0 || m.Term > p.Term+maxTermLead {
			return errTerm
		}
	default:
		return errors.New("no replica sends its type")
	}
	if m.LogIndex >= maxIndex || m.Commit >= maxIndex || m.LogTerm > p.Term+maxTermLead {
		return errIndex
	}
	if !pb.IsEmptySnapshot(m.Snapshot) || len(m.Entries) > 0 && m.Type != pb.Replicate && m.Type != pb.Propose {
		return errPayload
	}
	return nil
}

// splitHeartbeat moves the commit index of a heartbeat into an empty append, which it adds to more.
// Dragonboat trusts the commit index of a heartbeat, but checks that of an append against its log.
//
// A leader's heartbeat commits only entries that this member has acknowledged. If the log ends
// before them, the data directory was rolled back (docs/internals/libraries.md §0.5). A rollback shows before any new
// entry is appended, so after that the message itself must be wrong.
func (t *Transport) splitHeartbeat(m *pb.Message, p Position, more []pb.Message) []pb.Message {
	commit := m.Commit
	m.Commit = p.Commit
	last, term, ok := t.cfg.Replicas.Log(m.ShardID, commit)
	switch {
	case !ok || m.Term < p.Term:
		return more
	case commit > last && p.Grown:
		t.logRejected(m.From, m, errIndex)
		return more
	case commit > last:
		t.cfg.Replicas.Behind(m.ShardID, last, commit)
		return more
	case term == 0: // covered by a snapshot, so the commit index will pass it anyway
		return more
	}
	return append(more, pb.Message{
		Type: pb.Replicate, From: m.From, To: m.To, ShardID: m.ShardID, Term: m.Term, LogIndex: commit, LogTerm: term, Commit: commit,
	})
}

// logRejected logs a dropped message, as often as AllowLog permits.
func (t *Transport) logRejected(member uint64, m *pb.Message, err error) {
	if !errors.Is(err, ErrRelayed) && t.AllowLog(member) {
		t.cfg.Logger.Warn().Err(err).Str("member", Target(member)).Uint64("shard", m.ShardID).Int32("type", int32(m.Type)).
			Uint64("term", m.Term).Uint64("logIndex", m.LogIndex).Msg("a raft message of another member is refused")
	}
}
