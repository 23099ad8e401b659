package raftfilter

import (
	"errors"
	"fmt"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

// This file validates log entries. An entry that Dragonboat cannot apply makes it panic, on every
// member that has the entry and at every start.

// plainCommand is Dragonboat's header byte for an uncompressed command of version 0.
const plainCommand = 0

// checkReplicate validates the entries that a leader sends. It does not decode their commands,
// because a replica must accept every command that is already in the group's log.
func (f *Filter) checkReplicate(m *pb.Message, p Position) error {
	if (m.LogTerm == 0) != (m.LogIndex == 0) || m.LogTerm > m.Term {
		return errEntries
	}
	term := max(m.LogTerm, 1)
	for i := range m.Entries {
		e := &m.Entries[i]
		if e.Index != m.LogIndex+1+uint64(i) || e.Term < term || e.Term > m.Term {
			return errEntries
		}
		term = e.Term
		if err := checkEntry(e); err != nil {
			return err
		}
	}
	if m.Term < p.Term {
		return nil // raft ignores it
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return record(f.locals, m.ShardID).checkOneChange(m)
}

// checkPropose checks the commands that a member proposes.
func checkPropose(m *pb.Message, check ProposalCheck) error {
	if len(m.Entries) == 0 {
		return errEntries
	}
	for i := range m.Entries {
		e := &m.Entries[i]
		if err := checkEntry(e); err != nil {
			return err
		}
		if e.Type == pb.ConfigChangeEntry {
			continue
		}
		if len(e.Cmd) == 0 {
			return errPayload // only leaders make empty entries
		}
		if err := check(m.ShardID, e.Cmd[1:]); err != nil {
			return err
		}
	}
	return nil
}

func checkEntry(e *pb.Entry) error {
	switch e.Type {
	case pb.ApplicationEntry: // of a new leader
		if len(e.Cmd) != 0 || e.ClientID != 0 || e.SeriesID != 0 {
			return errors.New("an entry of a leader is not empty")
		}
	case pb.EncodedEntry:
		if len(e.Cmd) < 2 || e.Cmd[0] != plainCommand || e.Key == 0 || e.ClientID == 0 || e.SeriesID != 0 {
			return errors.New("an entry is not as members make them")
		}
	case pb.ConfigChangeEntry:
		return checkChange(e.Cmd)
	default:
		return fmt.Errorf("an entry has type %d", e.Type)
	}
	return nil
}

// checkChange checks a change of a group's replicas. Their targets are member ids.
func checkChange(b []byte) error {
	var c pb.ConfigChange
	if err := c.Unmarshal(b); err != nil {
		return fmt.Errorf("a membership change: %w", err)
	}
	added := c.Type == pb.AddNode || c.Type == pb.AddNonVoting
	if c.ReplicaID == 0 || !added && c.Type != pb.RemoveNode || added && c.Address != Target(c.ReplicaID) {
		return errors.New("a membership change is not as members make them")
	}
	return nil
}

var errTwoChanges = errors.New("it brings a second membership change before the first is committed")

// checkOneChange returns an error if an append would add a second uncommitted membership change. A correct
// leader makes one at a time. Dragonboat panics if a replica with two of them is elected.
func (l *local) checkOneChange(m *pb.Message) error {
	open := l.openChange
	if open <= m.Commit {
		open = 0
	}
	for i := range m.Entries {
		e := &m.Entries[i]
		switch change := e.Type == pb.ConfigChangeEntry; {
		case change && e.Index > m.Commit && open != 0 && open != e.Index:
			return errTwoChanges
		case change && e.Index > m.Commit:
			open = e.Index
		case e.Index == open:
			open = 0 // another leader's entry takes its place
		}
	}
	l.openChange = open
	return nil
}
