package keyspace

import (
	"errors"
	"fmt"
	"io"
	"time"

	sm "github.com/lni/dragonboat/v4/statemachine"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/store"
)

// stateMachine adapts a Group to Dragonboat. It applies entries to the store, publishes the events,
// and delivers the results to the proposer.
//
// Dragonboat panics on an error from any method (docs/internals/libraries.md §2.1). Therefore a disk error halts the
// member first, and a client's mistake is a result, not an error.
type stateMachine struct {
	g *Group

	// Buffers of Update, which Dragonboat never calls concurrently.
	commands []store.Command
	results  []store.Result
}

// NewStateMachine is the sm.CreateOnDiskStateMachineFunc that starts the replica of g.
func (g *Group) NewStateMachine(_, _ uint64) sm.IOnDiskStateMachine { return &stateMachine{g: g} }

// Open implements sm.IOnDiskStateMachine. The member opens and closes the store itself, because
// Dragonboat may never call Close (docs/internals/libraries.md §0.12).
func (m *stateMachine) Open(<-chan struct{}) (uint64, error) {
	return m.g.Store.Applied(), nil
}

// Update implements sm.IOnDiskStateMachine. Events are published before the proposals complete, so
// a client that has its response knows that the watchers on this member have the event.
func (m *stateMachine) Update(entries []sm.Entry) ([]sm.Entry, error) {
	start := time.Now()
	err := m.update(entries)
	m.g.latency.Apply.Observe(time.Since(start).Seconds())
	if err != nil {
		err = m.g.halt(err)
	}
	return entries, err
}

func (m *stateMachine) update(entries []sm.Entry) error {
	if err := m.g.checkLineage(); err != nil {
		return err
	}
	var events []*store.Event
	m.commands, m.results = m.commands[:0], m.results[:0]
	for i := range entries {
		e := &entries[i]
		first := len(m.commands)
		var err error
		if m.commands, err = proposal.DecodeEntry(e.Cmd, m.commands); err != nil {
			return fmt.Errorf("log entry %d: %w", e.Index, err)
		}
		if m.results, err = m.g.Store.ApplyEntry(e.Index, m.commands[first:], m.results); err != nil {
			return err
		}
		for j := range m.results[first:] {
			res := &m.results[first+j]
			if res.Event != nil && !res.Repeat {
				events = append(events, res.Event)
			}
			if !res.Repeat {
				events = append(events, res.Batch...)
			}
			events = append(events, res.Expired...)
		}
		e.Result = sm.Result{Value: 1}
		m.g.logSize.add(e.Index, len(e.Cmd))
	}
	m.g.publish(m.g.Store.Frontier(), events)
	m.g.Proposer.Complete(m.commands, m.results, entries[len(entries)-1].Index)
	// Let the garbage collector have the values and events.
	clear(m.commands)
	clear(m.results)
	return nil
}

// Lookup implements sm.IOnDiskStateMachine. Reads go to the store directly,
// after a ReadIndex if they are to be linearizable.
func (m *stateMachine) Lookup(any) (any, error) { return nil, nil }

// Sync implements sm.IOnDiskStateMachine. When it returns, Dragonboat may delete the applied part
// of the log.
func (m *stateMachine) Sync() error {
	start := time.Now()
	err := m.g.Store.Flush()
	m.g.latency.Snapshot.Observe(time.Since(start).Seconds())
	if err != nil && !errors.Is(err, store.ErrClosed) {
		_ = m.g.halt(err)
	}
	return err
}

// PrepareSnapshot implements sm.IOnDiskStateMachine.
func (m *stateMachine) PrepareSnapshot() (any, error) { return m.g.Store.Snapshot() }

// SaveSnapshot implements sm.IOnDiskStateMachine.
func (m *stateMachine) SaveSnapshot(prepared any, w io.Writer, stop <-chan struct{}) error {
	snap := prepared.(*store.Snapshot)
	defer snap.Close()
	if err := snap.WriteTo(w, stop); err != nil {
		return snapshotError(err)
	}
	return nil
}

// RecoverFromSnapshot implements sm.IOnDiskStateMachine. Watchers get the skipped events from the
// snapshot's history, or are ended if it does not reach back far enough.
func (m *stateMachine) RecoverFromSnapshot(r io.Reader, stop <-chan struct{}) error {
	if err := m.g.Store.Restore(r, stop); err != nil {
		return snapshotError(err)
	}
	m.g.skip(m.g.Store.Frontier())
	return nil
}

// Close implements sm.IOnDiskStateMachine.
func (m *stateMachine) Close() error { return nil }

func snapshotError(err error) error {
	if errors.Is(err, store.ErrStopped) {
		return sm.ErrSnapshotStopped
	}
	return fmt.Errorf("cluster: snapshot: %w", err)
}
