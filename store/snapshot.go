package store

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/wire"
)

// A snapshot on the wire:
//
//	"WITN" format length checkpoint
//	records, in order of places and newest version first:
//	    1 length place index length value
//	    2 length place index                 the place was emptied
//	0 count
//	CRC-32C of all that, 4 bytes little-endian
//
// Lengths, indexes and the count are varints. Beside the tree it holds what
// the events of the history are made of: the versions from the one before the
// oldest event on, and the removals among them.
const (
	snapshotMagic     = "WITN"
	snapshotFormat    = 2
	snapshotFormatOld = 1 // read too: its history has no times, users or batches

	snapshotEnd     = 0
	snapshotValue   = 1
	snapshotEmptied = 2
)

// BeginsSnapshot reports whether the beginning of a file holds that of a
// snapshot, behind what others have written in front of it.
func BeginsSnapshot(b []byte) bool {
	return bytes.Contains(b, append([]byte(snapshotMagic), snapshotFormat)) ||
		bytes.Contains(b, append([]byte(snapshotMagic), snapshotFormatOld))
}

// ErrStopped says that writing or reading a snapshot was stopped by its caller.
var ErrStopped = errors.New("store: stopped")

// Snapshot is the whole store as it was at one log position. Taking one costs
// a flush; writing it goes on beside Apply and reads. What it holds is kept on
// the disk until it is closed.
type Snapshot struct {
	store *Store
	head  head
	raw   []byte // the checkpoint

	mu       sync.Mutex // held by WriteTo
	view     mvcc.View
	released bool
}

// Snapshot returns the store as it is, everything applied before the call
// included. The caller closes it.
func (s *Store) Snapshot() (*Snapshot, error) {
	if err := s.Flush(); err != nil {
		return nil, err
	}
	v, flushed, err := s.engine.CheckpointView()
	if err != nil {
		return nil, err
	}
	c, err := decodeCheckpoint(string(flushed.Record))
	if err != nil {
		v.Release()
		return nil, fmt.Errorf("store: snapshot: %w", err)
	}
	c.trimmed = c.head.Oldest
	snap := &Snapshot{store: s, head: c.head, raw: c.encode(), view: v}
	s.mu.Lock()
	defer s.mu.Unlock()
	// Close may already have ended the open snapshots, and would wait for this one.
	if err := s.interrupted(nil)(); err != nil {
		v.Release()
		return nil, err
	}
	s.snapshots[snap] = struct{}{}
	return snap, nil
}

// Position returns the frontier and the log position of the snapshot.
func (n *Snapshot) Position() (index, raftIndex uint64) { return n.head.Frontier, n.head.RaftIndex }

// WriteTo writes the snapshot for Restore to read. It ends with ErrStopped
// when stop is closed and with ErrClosed when the store is.
func (n *Snapshot) WriteTo(w io.Writer, stop <-chan struct{}) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.released {
		return ErrClosed
	}
	sum := wire.NewHash()
	buffered := bufio.NewWriterSize(w, 1<<18)
	out := snapshotWriter{w: io.MultiWriter(buffered, sum)}
	if err := out.header(n.raw); err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	if err := n.view.Export(n.head.Bounds, n.store.interrupted(stop), out.record); err != nil {
		return fmt.Errorf("store: write snapshot: %w", n.store.failIfDamaged(err))
	}
	if err := out.end(); err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	if _, err := buffered.Write(binary.LittleEndian.AppendUint32(nil, sum.Sum32())); err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	if err := buffered.Flush(); err != nil {
		return fmt.Errorf("store: write snapshot: %w", err)
	}
	return nil
}

// interrupted returns a function that tells why not to go on, if so.
func (s *Store) interrupted(stop <-chan struct{}) func() error {
	return func() error {
		select {
		case <-stop:
			return ErrStopped
		case <-s.closing:
			return ErrClosed
		default:
			return nil
		}
	}
}

// Close lets go of the snapshot. It waits for a WriteTo that goes on.
func (n *Snapshot) Close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.released {
		return
	}
	n.released = true
	n.view.Release()
	n.store.mu.Lock()
	delete(n.store.snapshots, n)
	n.store.mu.Unlock()
}

// closeSnapshots closes the snapshots that their owners have not.
func (s *Store) closeSnapshots() {
	s.mu.Lock()
	var open []*Snapshot
	for n := range s.snapshots {
		open = append(open, n)
	}
	s.mu.Unlock()
	for _, n := range open {
		n.Close()
	}
}

// snapshotWriter encodes a snapshot.
type snapshotWriter struct {
	w     io.Writer
	count uint64
	buf   []byte
}

func (o *snapshotWriter) header(checkpoint []byte) error {
	b := append([]byte(snapshotMagic), snapshotFormat)
	b = binary.AppendUvarint(b, uint64(len(checkpoint)))
	_, err := o.w.Write(append(b, checkpoint...))
	return err
}

func (o *snapshotWriter) end() error {
	_, err := o.w.Write(binary.AppendUvarint([]byte{snapshotEnd}, o.count))
	return err
}

// checkEvery is after how many records a snapshot looks for its stop signal.
const checkEvery = 256

func (o *snapshotWriter) record(m mvcc.Mutation) error {
	kind := byte(snapshotValue)
	if m.Tombstone {
		kind = snapshotEmptied
	}
	b := append(o.buf[:0], kind)
	b = wire.AppendText(b, m.Key)
	b = binary.AppendUvarint(b, m.Index)
	if !m.Tombstone {
		b = wire.AppendText(b, m.Value)
	}
	o.buf = b
	o.count++
	_, err := o.w.Write(b)
	return err
}
