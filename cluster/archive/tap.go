package archive

import (
	"bytes"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/internal/util/wakeup"
)

const (
	// maxHeldBytes limits the records that are not saved yet. The last record may exceed it.
	maxHeldBytes = 32 << 20
	// fullPieceBytes is the size at which a piece is sealed early.
	fullPieceBytes = 4 << 20
	// recordOverhead is the memory of a Record without its data, with spare room in its slice.
	recordOverhead = 128
)

var errOverflow = errors.New("the target does not keep up, and the memory for waiting changes is full")

// batch is a run of records.
type batch struct {
	records []Record
	bytes   int64
	urgent  bool // it has more than clock advances that change no key
}

// Tap collects the records of one chain. Its methods are safe for concurrent use, and never wait for the target.
//
// Invariant: no record is missing between the records that it has accepted.
type Tap struct {
	held *atomic.Int64 // bytes of all the Writer's records that are not saved
	full wakeup.Signal

	mu     sync.Mutex // no other lock is taken under it
	batch  batch      // its times are readings of the monotonic clock
	broken error
}

// Add records a change at the present time, and copies r.Entry. A record that is not urgent may wait for a minute.
func (t *Tap) Add(r Record, urgent bool) {
	r.Entry = bytes.Clone(r.Entry) // it may be a part of a larger buffer
	size := int64(recordOverhead + len(r.Entry))
	if r.Users != nil {
		size += int64(len(r.Users.V2) + len(r.Users.V3))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.broken == nil && t.held.Load() >= maxHeldBytes {
		t.broken = errOverflow
	}
	if t.broken != nil {
		return
	}
	r.Time = time.Now()
	t.held.Add(size)
	t.batch = batch{append(t.batch.records, r), t.batch.bytes + size, t.batch.urgent || urgent}
	if t.batch.bytes >= fullPieceBytes {
		t.full.Wake()
	}
}

// Break ends the chain, because the member's state changes in a way that records do not show.
func (t *Tap) Break(cause error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.broken == nil {
		t.broken = cause
	}
}

// take returns the new records, a time between them and the next, and the cause of a Break.
func (t *Tap) take() (b batch, until time.Time, broken error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	b, t.batch = t.batch, batch{}
	return b, time.Now(), t.broken
}
