package flat

import (
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store/internal/mvcc"
)

// ApplyEntry applies the commands of one log entry in order, and appends a Result for each to results.
// The changes are visible when it returns, and become durable with the next flush, all or none.
//
// One goroutine at a time may call it, with ascending values of raftIndex. An error means that the store
// has failed or is closed, and the replica must stop.
func (s *Store) ApplyEntry(raftIndex uint64, commands []Command, results []Result) ([]Result, error) {
	if err := s.base.BeginEntry(raftIndex); err != nil {
		return results, err
	}
	defer s.base.EndEntry()
	tx := &s.tx
	defer tx.reset()
	for i := range commands {
		tx.begin(s, raftIndex, commands[i].time)
		r := tx.run(&commands[i])
		if tx.failure != nil {
			return results, s.base.Fail(tx.failure)
		}
		results = append(results, r)
	}
	return results, nil
}

// WantPrevious says whether the events of a Result must have PrevKv. Otherwise they lack it where it would
// cost a read. It holds for all revisions above the one that is current when it returns.
func (s *Store) WantPrevious(want bool) {
	if want {
		s.applyMu.Lock()
		defer s.applyMu.Unlock()
	}
	s.wantPrevious.Store(want)
}

// txn evaluates one command. It reads the published state, and stages the next revision privately. No
// operation needs to see what an earlier one has staged, because no key is written twice.
type txn struct {
	view
	next     head   // the head to publish
	time     int64  // of the command
	previous uint64 // raft index of the previous command
	failure  error  // a read has failed, and so has the store

	staged  []mvcc.Mutation
	purges  [][]string // each in key order
	changes changeList
	deleted rangeSet // the ranges of the deletions so far
	leased  []lease  // new states of leases; a TTL of 0 ends one

	request  *pb.TxnRequest       // the outermost
	compared int                  // bytes that its compares have read one by one
	swept    map[*pb.Compare]bool // see view.sweep

	trace      trace
	events     []*mvccpb.Event
	eventBytes int  // of the previous values that were read for events
	noEvents   bool // they have become too many or too large
}

func (tx *txn) begin(s *Store, raftIndex uint64, time int64) {
	tx.reset()
	tx.store, tx.time = s, time
	tx.View, tx.head = s.engine.WriterView()
	tx.previous, tx.head.RaftIndex = tx.head.RaftIndex, raftIndex
	tx.next = tx.head
}

// reset forgets the command, and keeps the buffers.
func (tx *txn) reset() {
	tx.unstage()
	tx.request, tx.compared, tx.swept = nil, 0, nil
	tx.trace, tx.events, tx.eventBytes, tx.noEvents, tx.failure = nil, nil, 0, false, nil
}

// maxKeptVersions bounds the buffer that commands reuse.
const maxKeptVersions = 1024

func (tx *txn) unstage() {
	clear(tx.staged)
	if tx.staged = tx.staged[:0]; cap(tx.staged) > maxKeptVersions {
		tx.staged = nil
	}
	tx.changes.reset()
	tx.purges, tx.deleted, tx.leased = nil, nil, nil
}

// check records the error of a read, and reports whether all reads so far have succeeded.
func (tx *txn) check(err error) bool {
	if tx.failure == nil {
		tx.failure = err
	}
	return tx.failure == nil
}

// revision returns the revision that is being staged.
func (tx *txn) revision() uint64 { return tx.head.Frontier + 1 }

// run executes a command unless it is a duplicate, and publishes its changes.
func (tx *txn) run(c *Command) (r Result) {
	before, sessions := tx.head.Frontier, tx.store.sessions
	if c.Origin == 0 {
		r.Err = tx.dispatch(c, &r)
	} else if _, done := sessions.Find(c.ID); done {
		r.Err = ErrOutcomeUnknown // the first copy has responded to the proposer, unless a snapshot has skipped it
	} else {
		sessions.Record(c.ID, 0)
		r.Err = tx.dispatch(c, &r)
	}
	if tx.failure != nil {
		return r
	}
	if r.Err != nil {
		tx.reset()
		tx.next = tx.head
	}
	tx.commit()
	r.Revision, r.Changed, r.compacted = tx.head.revision(), tx.head.Frontier > before, tx.head.compacted()
	r.Events, r.trace = tx.events, tx.trace
	return r
}

// dispatch stages a command, and returns why it is rejected.
func (tx *txn) dispatch(c *Command, r *Result) error {
	if err := (Codec{}).Check(c); err != nil {
		return err
	}
	switch op := c.Op.(type) {
	case nil:
		tx.advance(c.Envelope)
	case *pb.PutRequest:
		return tx.put(op)
	case *pb.DeleteRangeRequest:
		tx.deleteRange(op)
	case *pb.TxnRequest:
		tx.request = op
		return tx.txn(op)
	case *pb.CompactionRequest:
		return tx.compact(op.Revision)
	case Trim:
		return tx.trim(op)
	case *pb.LeaseGrantRequest:
		return tx.grant(op.ID, op.TTL)
	case *pb.LeaseRevokeRequest:
		return tx.revoke(op.ID)
	case KeepAlive:
		r.TTLs = tx.keepAlive(op)
	case Renumber:
		if int64(op) > tx.next.revision() {
			tx.next.startAt(uint64(op))
		}
	case *pb.AlarmRequest:
		return tx.alarm(op)
	default:
		tx.failure = fmt.Errorf("store: a %T is no operation", op)
	}
	return nil
}

// commit publishes what is staged, as a new revision if a key has changed. More may be staged afterwards.
func (tx *txn) commit() {
	s, h := tx.store, &tx.next
	if tx.changes.count > 0 {
		tx.stageHistory()
		s.counts.apply(h, tx.staged, tx.purges)
	}
	for _, keys := range tx.purges {
		for _, key := range keys {
			m := tombstone(key, h.Frontier)
			h.Hash = s.digest.Version(h.Hash, &m)
		}
		s.engine.PublishPurge(keys, h.Frontier)
	}
	if len(tx.leased) > 0 {
		// Readers of leases must see a lease end together with its keys.
		s.leases.mu.Lock()
		defer s.leases.mu.Unlock()
		for _, l := range tx.leased {
			s.leases.set(l)
		}
		h.leases = s.leases.summary
		h.Hash ^= h.leases.sum
	}
	s.digest.Commit(&h.Head, tx.staged, h.clock)
	s.engine.Publish(tx.staged, *h)
	if h.Start != tx.head.Start {
		s.wakeReclaimer()
	}
	tx.head = *h
	tx.unstage()
}

// maxEventBytes bounds the previous values that one command reads for its events.
const maxEventBytes = 4 << 20

// wantsEvent reports whether the Result has room for another event.
func (tx *txn) wantsEvent() bool {
	if len(tx.events) >= tx.store.limits.events || tx.eventBytes > min(maxEventBytes, tx.store.largeRevision) {
		tx.events, tx.noEvents = nil, true
	}
	return !tx.noEvents
}

// addEvent records the change from previous, or from nothing if that is nil, to e.
func (tx *txn) addEvent(kind mvccpb.Event_EventType, e, previous *entry) {
	if !tx.wantsEvent() {
		return
	}
	if previous != nil && !previous.loaded() && tx.store.wantPrevious.Load() {
		tx.eventBytes += previous.size
		tx.check(tx.load(previous, tx.head.Frontier))
	}
	if previous != nil && !previous.loaded() {
		previous = nil
	}
	tx.events = append(tx.events, newEvent(kind, e, previous))
}

// newEvent returns an event in one allocation. previous may be nil.
func newEvent(kind mvccpb.Event_EventType, e, previous *entry) *mvccpb.Event {
	if previous == nil {
		room := new(struct {
			event mvccpb.Event
			kv    mvccpb.KeyValue
		})
		room.event.Type, room.event.Kv = kind, e.fill(&room.kv)
		return &room.event
	}
	room := new(struct {
		event        mvccpb.Event
		kv, previous mvccpb.KeyValue
	})
	room.event.Type, room.event.Kv, room.event.PrevKv = kind, e.fill(&room.kv), previous.fill(&room.previous)
	return &room.event
}
