package raftlog

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"github.com/lni/dragonboat/v4/raftio"
	"github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/durable"
)

const (
	highWaterFile     = "witness" // in the raft directory; has one slot per shard id
	highWaterSlotSize = 32
)

// mark is the high-water mark of one replica's log.
type mark struct {
	term, vote uint64
	last       uint64 // index of the last entry
}

// highWaterLog is a log store that records how far each replica's log has grown.
//
// Pebble treats damage in its write-ahead log as an interrupted write, and drops the rest without an
// error. A replica that continues without entries or a vote that it has acknowledged can undo
// committed writes. Host.Verify detects such a loss by comparing each log with its mark.
//
// A mark is written after the log is on disk, and is not synced. It is exact after kill -9. After
// a power cut it may be too low, but never too high.
type highWaterLog struct {
	raftio.ILogDB
	positions positions

	mu    sync.Mutex // never held while the wrapped store is called
	file  *durable.HighWater
	marks map[uint64]mark // by shard
}

// openHighWaterLog wraps db, and loads the marks of the replicas from dir.
func openHighWaterLog(db raftio.ILogDB, dir string, replicas []datadir.Replica) (*highWaterLog, error) {
	file, err := durable.OpenHighWater(filepath.Join(dir, highWaterFile), highWaterSlotSize)
	if err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	l := &highWaterLog{ILogDB: db, file: file, marks: map[uint64]mark{}}
	l.positions.at = map[uint64]peer.Position{}
	for _, r := range replicas {
		n, err := file.Recorded(int(r.Shard), 3)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("cluster: %w", err), file.Close())
		}
		l.marks[r.Shard] = mark{term: n[0], vote: n[1], last: n[2]}
	}
	return l, nil
}

// SaveRaftState implements raftio.ILogDB.
func (l *highWaterLog) SaveRaftState(updates []raftpb.Update, worker uint64) error {
	for i := range updates {
		if err := l.lower(&updates[i]); err != nil {
			return err
		}
	}
	if err := l.ILogDB.SaveRaftState(updates, worker); err != nil {
		return err
	}
	for i := range updates {
		l.record(&updates[i])
	}
	l.positions.written(updates)
	return nil
}

// ReadRaftState implements raftio.ILogDB.
func (l *highWaterLog) ReadRaftState(shard, replica, snapshot uint64) (raftio.RaftState, error) {
	s, err := l.ILogDB.ReadRaftState(shard, replica, snapshot)
	if err == nil || errors.Is(err, raftio.ErrNoSavedLog) {
		l.positions.started(shard, snapshot, s)
	}
	return s, err
}

// lower lowers and syncs the mark if u replaces entries, with a new leader's or with a snapshot. It
// must run before u is written.
func (l *highWaterLog) lower(u *raftpb.Update) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := l.marks[u.ShardID]
	switch {
	case !raftpb.IsEmptySnapshot(u.Snapshot):
		m.last = 0
	case len(u.EntriesToSave) > 0:
		m.last = min(m.last, u.EntriesToSave[0].Index-1)
	}
	if m == l.marks[u.ShardID] {
		return nil
	}
	if err := l.writeLocked(u.ShardID, m); err != nil {
		return err
	}
	return l.file.Sync()
}

// record raises the mark after u is on disk. It ignores errors, because a low mark is safe.
func (l *highWaterLog) record(u *raftpb.Update) {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := l.marks[u.ShardID]
	if !raftpb.IsEmptyState(u.State) {
		m.term, m.vote = u.State.Term, u.State.Vote
	}
	if n := len(u.EntriesToSave); n > 0 {
		m.last = u.EntriesToSave[n-1].Index
	}
	if m != l.marks[u.ShardID] {
		_ = l.writeLocked(u.ShardID, m)
	}
}

func (l *highWaterLog) writeLocked(shard uint64, m mark) error {
	if err := l.file.Record(int(shard), m.term, m.vote, m.last); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	l.marks[shard] = m
	return nil
}

// RemoveNodeData implements raftio.ILogDB.
func (l *highWaterLog) RemoveNodeData(shard, replica uint64) error {
	l.mu.Lock()
	err := l.writeLocked(shard, mark{})
	l.mu.Unlock()
	return errors.Join(err, l.ILogDB.RemoveNodeData(shard, replica))
}

// Close implements raftio.ILogDB.
func (l *highWaterLog) Close() error { return errors.Join(l.ILogDB.Close(), l.file.Close()) }

// checkEmptied returns an error if a shard without a log has a mark. Pebble opens as an empty database after some
// damage to its manifest.
func (l *highWaterLog) checkEmptied(shard uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if last := l.marks[shard].last; last > 0 {
		return fmt.Errorf("none of its entries can be read, and it had gone to %d", last)
	}
	return nil
}

// Verify checks that the log of every group still has each entry and vote that this member has
// acknowledged, and that the meta group's snapshot is intact. No replica may be running.
func (h *Host) Verify() error {
	for _, r := range h.cfg.Identity.Replicas() {
		if err := h.verifyLog(r.Shard); err != nil {
			return h.damaged("the raft log of group "+r.Name(), err)
		}
	}
	return nil
}

func (h *Host) verifyLog(shard uint64) error {
	l, err := h.readLog(shard)
	if err != nil {
		return fmt.Errorf("it cannot be read: %s", firstLine(err))
	}
	if !l.Exists {
		return nil // hasLog decides whether that is a loss
	}
	if shard == groupid.MetaShard && l.HasSnapshot() {
		if err := l.verifySnapshot(); err != nil {
			return err
		}
	}
	switch m, s := h.log.marks[shard], l.state; {
	case l.Last < m.last:
		return fmt.Errorf("it ends at entry %d, and had gone to %d", l.Last, m.last)
	case s.Term < m.term || s.Term == m.term && s.Vote != m.vote && m.vote != 0:
		return fmt.Errorf("it knows of term %d and a vote for %x, and had a vote for %x in term %d", s.Term, s.Vote, m.vote, m.term)
	}
	return nil
}

// damaged returns the error for a raft log that cannot be trusted, with advice for the operator.
func (h *Host) damaged(what string, err error) error {
	return damageError{fmt.Errorf("cluster: %s in %s is damaged: %w; the member must not take part without what it has promised: %s",
		what, datadir.RaftDir(h.cfg.DataDir), err, datadir.LossAdvice)}
}
