package flat

import (
	"container/heap"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/replicated"
	"github.com/witan-kv/witan/store/internal/wire"
)

// lease is the state of a lease. Its keys are in the index on disk.
type lease struct {
	id       int64
	ttl      int64 // in seconds; 0 says that the lease has ended
	deadline int64 // on the group clock
}

func (l lease) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(l.id))
	return binary.AppendUvarint(binary.AppendUvarint(b, uint64(l.ttl)), uint64(l.deadline))
}

// usualLeaseBytes is the size of an encoded lease, or a little more.
const usualLeaseBytes = 20

// leaseSummary is what the head knows of the leases.
type leaseSummary struct {
	count int64
	sum   uint64 // of their hashes
}

// add counts a lease in, or with a sign of -1 out.
func (s *leaseSummary) add(l lease, sign int64) {
	var room [8 + 2*binary.MaxVarintLen64]byte
	s.count += sign
	s.sum += uint64(sign) * xxhash.Sum64(l.appendTo(room[:0]))
}

// leaseTable holds all leases in memory. On disk they are the journal of mvcc: a sequence of states, of
// which the last one of each lease counts.
//
// Changes need the store's write lock and mu, and reads either.
type leaseTable struct {
	mu      sync.RWMutex
	byID    map[int64]*queuedLease
	queue   leaseQueue
	summary leaseSummary

	// Guarded by the write lock alone.
	unflushed    []byte // the states since the last flush
	incomplete   bool   // unflushed lacks some, so the journal must be replaced
	journalBytes int    // on disk, with partOverhead
}

type queuedLease struct {
	lease
	position int
}

// set adds, changes or removes a lease.
func (t *leaseTable) set(l lease) {
	if len(t.unflushed) > t.journalLimit() { // renewals do not hasten a flush, so they must not pile up
		t.unflushed, t.incomplete = t.unflushed[:0], true
	}
	t.unflushed = l.appendTo(t.unflushed)
	q := t.byID[l.id]
	if q != nil {
		t.summary.add(q.lease, -1)
	}
	switch {
	case l.ttl == 0 && q == nil:
		return
	case l.ttl == 0:
		heap.Remove(&t.queue, q.position)
		delete(t.byID, l.id)
		return
	case q == nil:
		q = &queuedLease{lease: l}
		t.byID[l.id] = q
		heap.Push(&t.queue, q)
	default:
		q.lease = l
		heap.Fix(&t.queue, q.position)
	}
	t.summary.add(l, 1)
}

// The journal is replaced when it has twice the size of the table, and slack. Each flush counts
// partOverhead beside its bytes, which bounds the number of parts.
const (
	journalSlack = 16 << 10
	partOverhead = 256
)

func (t *leaseTable) tableBytes() int   { return (len(t.queue) + 1) * usualLeaseBytes }
func (t *leaseTable) journalLimit() int { return 2*t.tableBytes() + journalSlack }

// journal returns what a flush must write.
func (t *leaseTable) journal() mvcc.JournalWrite {
	w := mvcc.JournalWrite{Bytes: t.unflushed}
	if t.unflushed = nil; len(w.Bytes) == 0 {
		return w
	}
	if t.journalBytes += len(w.Bytes) + partOverhead; t.journalBytes <= t.journalLimit() && !t.incomplete {
		return w
	}
	b := lease{}.appendTo(make([]byte, 0, t.tableBytes())) // a replacement must not be empty
	for _, q := range t.queue {
		b = q.appendTo(b)
	}
	t.journalBytes, t.incomplete = len(b), false
	return mvcc.JournalWrite{Bytes: b, Replace: true}
}

// load replaces the table by the content of a journal, which must match the checkpoint's summary.
func (t *leaseTable) load(journal string, want leaseSummary) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.byID, t.queue, t.summary = map[int64]*queuedLease{}, nil, leaseSummary{}
	for rest := journal; len(rest) > 8; {
		in := wire.NewReader(rest[8:])
		t.set(lease{id: int64(binary.LittleEndian.Uint64(asBytes(rest))), ttl: int64(in.Uvarint()), deadline: int64(in.Uvarint())})
		rest, t.unflushed = in.Rest(), t.unflushed[:0]
	}
	t.unflushed, t.journalBytes = nil, len(journal)
	if t.summary != want {
		return fmt.Errorf("store: the %d leases on disk are not the %d of the checkpoint: %w", t.summary.count, want.count, replicated.ErrDamaged)
	}
	return nil
}

// leaseQueue is a heap of leases by deadline and id.
type leaseQueue []*queuedLease

func (q leaseQueue) Len() int { return len(q) }

func (q leaseQueue) Less(i, j int) bool { return compareLeases(q[i].lease, q[j].lease) < 0 }

func (q leaseQueue) Swap(i, j int) {
	q[i], q[j] = q[j], q[i]
	q[i].position, q[j].position = i, j
}

func (q *leaseQueue) Push(x any) {
	l := x.(*queuedLease)
	l.position, *q = len(*q), append(*q, l)
}

func (q *leaseQueue) Pop() any {
	last := len(*q) - 1
	l := (*q)[last]
	(*q)[last], *q = nil, (*q)[:last]
	return l
}
