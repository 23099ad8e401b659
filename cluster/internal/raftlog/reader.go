package raftlog

import (
	"errors"
	"fmt"

	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/datadir"
)

// readBatchBytes limits how much of a log is in memory while it is read.
const readBatchBytes = 16 << 20

// Log is the stored raft log of one group: its latest snapshot and the entries after it. It is
// valid until the group's replica starts or the Host is closed.
type Log struct {
	Exists      bool   // false before the replica's first start; the other fields are zero then
	First, Last uint64 // the entries after the snapshot; Last is First-1 if there are none
	Commit      uint64 // the highest index that this member knows to be committed

	host     *Host
	shard    uint64
	state    raftpb.State
	snapshot raftpb.Snapshot
}

// ReadLog returns the log of a group whose replica is not running. It fails if the replica has run
// before and the log is missing.
func (h *Host) ReadLog(r datadir.Replica) (*Log, error) {
	if exists, err := h.hasLog(r); err != nil {
		return nil, err
	} else if !exists {
		return &Log{}, nil
	}
	l, err := h.readLog(r.Shard)
	if err != nil {
		return nil, h.damaged("the raft log of group "+r.Name(), err)
	}
	return l, nil
}

// readLog is ReadLog without advice, and accepts a missing log.
func (h *Host) readLog(shard uint64) (_ *Log, err error) {
	defer recoverDamage(&err)
	self := h.cfg.Identity.MemberID
	if !h.raft.HasNodeInfo(shard, self) {
		return &Log{}, nil
	}
	snapshot, err := h.log.GetSnapshot(shard, self)
	if err != nil {
		return nil, err
	}
	s, err := h.log.ReadRaftState(shard, self, snapshot.Index)
	if err != nil && !errors.Is(err, raftio.ErrNoSavedLog) {
		return nil, err
	}
	return &Log{
		Exists: true, First: snapshot.Index + 1, Last: lastIndex(snapshot.Index, s), Commit: s.State.Commit,
		host: h, shard: shard, state: s.State, snapshot: snapshot,
	}, nil
}

// lastIndex returns the index of a log's last entry, or of its snapshot if no entry follows that.
func lastIndex(snapshot uint64, s raftio.RaftState) uint64 {
	if s.EntryCount == 0 {
		return snapshot
	}
	return max(snapshot, s.FirstIndex+s.EntryCount-1)
}

// Scan reads the entries in [from, to], limited to [First, Last], and calls visit with the data of
// each proposal, which visit may keep. It skips the entries that a state machine never sees:
// membership changes and the empty entries of new leaders. It stops at the first error of visit,
// and fails if an entry is missing or unreadable.
func (l *Log) Scan(from, to uint64, visit func(index uint64, data []byte) error) error {
	from, to = max(from, l.First, 1), min(to, l.Last)
	for from <= to {
		entries, err := l.readBatch(from, to)
		if err != nil {
			return l.host.readError(fmt.Errorf("read the raft log from %d: %w", from, err))
		}
		if len(entries) == 0 || entries[0].Index != from {
			return fmt.Errorf("the raft log has no entry %d", from)
		}
		for i := range entries {
			if e := &entries[i]; e.IsUpdateEntry() {
				if err := visit(e.Index, payload(e)); err != nil {
					return err
				}
			}
		}
		from += uint64(len(entries))
	}
	return nil
}

// Term returns the term of the entry at index, or 0 if the log cannot tell.
func (l *Log) Term(index uint64) uint64 {
	if index == l.snapshot.Index {
		return l.snapshot.Term
	}
	if index < l.First || index > l.Last {
		return 0
	}
	entries, err := l.readBatch(index, index)
	if err != nil || len(entries) == 0 {
		return 0
	}
	return entries[0].Term
}

// readBatch returns consecutive entries from the start of [from, to].
func (l *Log) readBatch(from, to uint64) (entries []raftpb.Entry, err error) {
	defer recoverDamage(&err)
	entries, _, err = l.host.log.IterateEntries(nil, 0, l.shard, l.host.cfg.Identity.MemberID, from, to+1, readBatchBytes)
	return entries, err
}

// payload returns the proposed data of an entry. The first byte of an encoded entry names its
// compression, which witan does not turn on.
func payload(e *raftpb.Entry) []byte {
	if e.Type == raftpb.EncodedEntry && len(e.Cmd) > 0 {
		return e.Cmd[1:]
	}
	return e.Cmd
}
