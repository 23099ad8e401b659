package raftfilter

import (
	"errors"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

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

// ValidTerm reports whether another replica can be in a term.
func (p Position) ValidTerm(term uint64) bool { return term != 0 && term <= p.Term+maxTermLead }

// validate returns an error unless a remote replica may send m, and its values are in a safe range.
func (f *Filter) validate(m *pb.Message, p Position, check ProposalCheck) error {
	if err := checkHeader(m, p); err != nil {
		return err
	}
	switch m.Type {
	case pb.Replicate:
		return f.checkReplicate(m, p)
	case pb.Propose:
		return checkPropose(m, check)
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
		if !p.ValidTerm(m.Term) {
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
