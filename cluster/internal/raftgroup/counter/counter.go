// Package counter is a state machine for tests of groups that do not hold the tree: one number in
// one file. The product does not import it.
package counter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/witan-kv/witan/cluster/internal/raftgroup"
	"github.com/witan-kv/witan/internal/durable"
	"github.com/witan-kv/witan/internal/envelope"
	"github.com/witan-kv/witan/store"
)

// Command changes the counter. Its result is the sum afterwards.
type Command struct {
	envelope.Envelope
	Add   int64
	Reset int64 // if not 0, the sum returns to 0 when the group clock reaches this value
}

// state is all that is replicated.
type state struct {
	RaftIndex         uint64
	Sum, Clock, Reset int64
	Lineage           string
	Done              [][3]uint64 // origin, boot and number of each applied proposal
}

// Store is one replica of the counter. It implements raftgroup.Store and groupstore.Store.
type Store struct {
	file string

	mu      sync.Mutex
	state   state
	flushed uint64
}

// Open is like store.Open. Of the options it uses Dir, MustExist and Rebuild.
func Open(o store.Options) (*Store, error) {
	s := &Store{file: filepath.Join(o.Dir, "counter.json")}
	b, err := os.ReadFile(s.file)
	if errors.Is(err, fs.ErrNotExist) && (!o.MustExist || o.Rebuild) {
		return s, errors.Join(os.MkdirAll(o.Dir, 0o700), s.Flush())
	}
	if err = errors.Join(err, json.Unmarshal(b, &s.state)); err != nil {
		return nil, fmt.Errorf("counter: %w: %w", err, store.ErrDamaged)
	}
	s.flushed = s.state.RaftIndex
	return s, nil
}

// Machine returns the argument of raftgroup.New for s.
func Machine(s *Store) raftgroup.Machine[Command, int64] {
	return raftgroup.Machine[Command, int64]{Store: s, Codec: Codec{}, Apply: s.ApplyEntry}
}

// ApplyEntry applies the commands of one log entry.
func (s *Store) ApplyEntry(raftIndex uint64, commands []Command, sums []int64) ([]int64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := &s.state
	st.RaftIndex = raftIndex
	for _, c := range commands {
		if id := [3]uint64{c.Origin, c.Boot, c.Seq}; c.Origin != 0 && !slices.Contains(st.Done, id) {
			st.Sum, st.Reset, st.Done = st.Sum+c.Add, max(st.Reset, c.Reset), append(st.Done, id)
		}
		if c.Clock == st.Clock {
			st.Clock += c.Step
		}
		if st.Reset != 0 && st.Clock >= st.Reset {
			st.Sum, st.Reset = 0, 0
		}
		sums = append(sums, st.Sum)
	}
	return sums, nil
}

func (s *Store) current() state {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// Sum returns the counter.
func (s *Store) Sum() int64 { return s.current().Sum }

// Clock returns the group clock, which runs while a reset is pending.
func (s *Store) Clock() (now int64, keys int) {
	st := s.current()
	return st.Clock, int(min(st.Reset, 1))
}

// Position returns the last raft index, which is also the index.
func (s *Store) Position() (index, raftIndex uint64) {
	st := s.current()
	return st.RaftIndex, st.RaftIndex
}

// Applied returns the raft index in the file.
func (s *Store) Applied() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.flushed
}

// Lineage names the state that the log continues.
func (s *Store) Lineage() string { return s.current().Lineage }

// StartLineage makes the current state the start of a new log.
func (s *Store) StartLineage(lineage string) error {
	return s.save(func(st *state) {
		if st.Lineage != lineage {
			st.RaftIndex, st.Lineage = 0, lineage
		}
	})
}

// Flush writes the file.
func (s *Store) Flush() error { return s.save(func(*state) {}) }

// Close writes the file.
func (s *Store) Close() error { return s.Flush() }

// save changes the state and writes the file.
func (s *Store) save(change func(*state)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.state)
	s.flushed = s.state.RaftIndex
	b, err := json.Marshal(s.state)
	return errors.Join(err, durable.WriteFile(s.file, b))
}

// Snapshot flushes, and returns a copy of the state.
func (s *Store) Snapshot() (raftgroup.Snapshot, error) { return snapshot(s.current()), s.Flush() }

type snapshot state

func (s snapshot) WriteTo(w io.Writer, _ <-chan struct{}) error { return json.NewEncoder(w).Encode(s) }
func (snapshot) Close()                                         {}

// CheckSnapshot returns the raft index of a snapshot.
func (*Store) CheckSnapshot(r io.Reader) (applied uint64, err error) {
	var sent state
	err = json.NewDecoder(r).Decode(&sent)
	return sent.RaftIndex, err
}

// Restore replaces the state with a snapshot.
func (s *Store) Restore(r io.Reader, _ <-chan struct{}) error {
	var restored state
	if err := json.NewDecoder(r).Decode(&restored); err != nil {
		return fmt.Errorf("counter: %w: %w", err, store.ErrBadSnapshot)
	}
	return s.save(func(st *state) { *st = restored })
}

// Overdue is false: one advance does all that is due.
func (*Store) Overdue() bool { return false }

// WaitForBacklog never waits.
func (*Store) WaitForBacklog(context.Context) error { return nil }

// Failed is never closed: there is no background work.
func (*Store) Failed() <-chan struct{} { return nil }

// Err is always nil.
func (*Store) Err() error { return nil }

// ClearCorrupt does nothing, because Open looks for no mark.
func (*Store) ClearCorrupt() error { return nil }

// HistorySize is 0: there is no history.
func (*Store) HistorySize() (events int, oldest uint64) { return 0, 0 }

// CompactionBytes is 0.
func (*Store) CompactionBytes() int64 { return 0 }

// Reclaim has nothing to free.
func (*Store) Reclaim(store.ReclaimOptions) (dropped int, err error) { return 0, nil }
