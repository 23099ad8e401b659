package raftgroup

import (
	"errors"
	"fmt"
	"io"
	"time"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/store"
)

// stateMachine adapts a Group to Dragonboat. It applies entries to the store, publishes the results,
// and delivers them to the proposer.
//
// Dragonboat panics on an error from any method (docs/internals/libraries.md §2.1). Therefore a disk error halts the
// member first, and a client's mistake is a result, not an error.
type stateMachine[C, R any] struct {
	g        *Group
	machine  Machine[C, R]
	proposer *proposal.Proposer[C, R]

	// Buffers of Update, which Dragonboat never calls concurrently.
	commands []C
	results  []R

	observedIndex uint64 // the store's index after the last entry that an Observer saw
}

// Open implements sm.IOnDiskStateMachine. The member opens and closes the store itself, because
// Dragonboat may never call Close (docs/internals/libraries.md §0.12).
func (m *stateMachine[C, R]) Open(<-chan struct{}) (uint64, error) {
	m.g.Hashes.record(m.g.Store, true)
	m.g.Clock.Applied(m.g.Store.Applied())
	return m.g.Store.Applied(), nil
}

// Update implements sm.IOnDiskStateMachine.
func (m *stateMachine[C, R]) Update(entries []sm.Entry) ([]sm.Entry, error) {
	start := time.Now()
	err := m.update(entries)
	m.g.latency.Apply.Observe(time.Since(start).Seconds())
	if err != nil {
		err = m.g.halt(err)
	}
	return entries, err
}

func (m *stateMachine[C, R]) update(entries []sm.Entry) error {
	if err := m.g.checkLineage(); err != nil {
		return err
	}
	m.commands, m.results = m.commands[:0], m.results[:0]
	for i := range entries {
		e := &entries[i]
		first := len(m.commands)
		var err error
		if m.commands, err = proposal.DecodeEntry(m.machine.Codec, e.Cmd, m.commands); err != nil {
			return fmt.Errorf("log entry %d: %w", e.Index, err)
		}
		if m.results, err = m.machine.Apply(e.Index, m.commands[first:], m.results); err != nil {
			return err
		}
		m.g.Hashes.record(m.g.Store, false)
		m.g.Clock.Applied(e.Index)
		m.observeEntry(e.Index, e.Cmd, m.commands[first:])
		e.Result = sm.Result{Value: 1}
		m.g.logSize.add(e.Index, len(e.Cmd))
	}
	if m.machine.Publish != nil {
		m.machine.Publish(m.results)
	}
	m.proposer.Complete(m.commands, m.results, entries[len(entries)-1].Index)
	// Let the garbage collector have the values and events.
	clear(m.commands)
	clear(m.results)
	return nil
}

// Lookup implements sm.IOnDiskStateMachine. Reads go to the store directly,
// after a ReadIndex if they are to be linearizable.
func (m *stateMachine[C, R]) Lookup(any) (any, error) { return nil, nil }

// Sync implements sm.IOnDiskStateMachine. When it returns, Dragonboat may delete the applied part
// of the log.
func (m *stateMachine[C, R]) Sync() error {
	start := time.Now()
	err := m.g.Store.Flush()
	m.g.latency.Snapshot.Observe(time.Since(start).Seconds())
	if err != nil && !errors.Is(err, store.ErrClosed) {
		_ = m.g.halt(err)
	}
	return err
}

// PrepareSnapshot implements sm.IOnDiskStateMachine. Only a snapshot for another member is prepared and saved.
func (m *stateMachine[C, R]) PrepareSnapshot() (any, error) {
	_, index := m.g.Store.Position()
	m.g.prepared.Store(&preparedSnapshot{index, time.Now()})
	snap, err := m.g.Store.Snapshot()
	m.g.streaming.Store(err == nil)
	return snap, err
}

// SaveSnapshot implements sm.IOnDiskStateMachine.
func (m *stateMachine[C, R]) SaveSnapshot(prepared any, w io.Writer, stop <-chan struct{}) error {
	snap := prepared.(Snapshot)
	defer m.g.streaming.Store(false)
	defer snap.Close()
	if err := snap.WriteTo(w, stop); err != nil {
		return snapshotError(err)
	}
	return nil
}

// RecoverFromSnapshot implements sm.IOnDiskStateMachine.
func (m *stateMachine[C, R]) RecoverFromSnapshot(r io.Reader, stop <-chan struct{}) (err error) {
	if m.g.installing != nil {
		progress, end := m.g.installing()
		defer func() { end(err == nil) }()
		r = io.TeeReader(r, progress)
	}
	m.g.observeSnapshot()
	defer m.g.observeSnapshot()
	if err := m.g.Store.Restore(r, stop); err != nil {
		return snapshotError(err)
	}
	m.g.Hashes.record(m.g.Store, true)
	m.g.Clock.Applied(m.g.Store.Applied())
	if m.machine.Restored != nil {
		m.machine.Restored()
	}
	return nil
}

// Close implements sm.IOnDiskStateMachine.
func (m *stateMachine[C, R]) Close() error { return nil }

// snapshotError returns the errors that only abort a snapshot as Dragonboat's bare values. Dragonboat does not
// look inside errors.Join, and would end the member because a transfer to another one broke off.
func snapshotError(err error) error {
	switch {
	case errors.Is(err, store.ErrStopped), errors.Is(err, sm.ErrSnapshotStopped):
		return sm.ErrSnapshotStopped
	case errors.Is(err, sm.ErrSnapshotStreaming):
		return sm.ErrSnapshotStreaming
	}
	return fmt.Errorf("cluster: snapshot: %w", err)
}
