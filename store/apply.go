package store

import (
	"fmt"

	"github.com/witan-kv/witan/store/envelope"
)

// Result is the outcome of one command.
type Result struct {
	Event   *Event   // the change made by a client's command; nil if it was rejected
	Batch   []*Event // the changes of an OpBatch; empty if it only checked, nil if it was rejected
	Expired []*Event // the expirations caused by an OpAdvance, in index order
	Err     *Error   // why the command was rejected, or nil
	Index   uint64   // the group's frontier afterwards
	// Repeat means that the command is a duplicate and was not applied again. Event or Batch is the
	// original result, or nil if the original was rejected or is no longer known. These events must
	// not be sent to watchers.
	Repeat bool
	// Forgot means that an OpForget has dropped the history. Caches of events must be dropped too.
	Forgot bool

	// Failure is set by Apply if the store has failed (see Store.Failed). The command was not
	// applied, and the replica must stop.
	Failure error
}

// ApplyEntry applies the commands of one log entry in order, and appends a Result for each to
// results. The changes are visible when it returns. They become durable with the next flush, all or
// none; see Flush and Applied. It blocks while too much is waiting to be flushed.
//
// One goroutine at a time may call it, with ascending values of raftIndex. After Open the log must
// be replayed from the entry after Applied. An error means that the store has failed or is closed,
// and the replica must stop.
func (s *Store) ApplyEntry(raftIndex uint64, commands []Command, results []Result) ([]Result, error) {
	if err := s.base.BeginEntry(raftIndex); err != nil {
		return results, err
	}
	defer s.base.EndEntry()
	for i := range commands {
		tx := s.begin(commands[i].Floor)
		before := tx.head.removals
		tx.head.RaftIndex, tx.old = raftIndex, commands[i].Old
		tx.time, tx.user = commands[i].Time, commands[i].User
		r := s.run(&tx, &commands[i])
		if tx.err != nil {
			return results, s.base.Fail(tx.err)
		}
		s.commit(&tx)
		s.keepVersions(&tx, &r)
		if !r.Repeat {
			for _, events := range [...][]*Event{{r.Event}, r.Batch, r.Expired} {
				s.filter.record(tx.view.DB(), tx.head.HistoryStart(), events...)
			}
		}
		if tx.head.removals != before {
			s.wakeSweeper()
		}
		r.Index = tx.head.Frontier
		results = append(results, r)
	}
	return results, nil
}

// Apply is ApplyEntry for an entry of one command.
func (s *Store) Apply(raftIndex uint64, c *Command) Result {
	var room [1]Result
	results, err := s.ApplyEntry(raftIndex, []Command{*c}, room[:0])
	if err != nil {
		return Result{Failure: err}
	}
	return results[0]
}

// run executes a command unless it is a duplicate.
func (s *Store) run(tx *txn, c *Command) Result {
	id := envelope.ID{Origin: c.Origin, Boot: c.Boot, Seq: c.Seq, Settled: c.Settled}
	if c.Origin != 0 {
		switch index, done := s.sessions.Find(id); {
		case done && c.Op == OpBatch:
			return Result{Repeat: true, Batch: tx.batchAt(index, c.Batch)}
		case done:
			return Result{Repeat: true, Event: tx.eventAt(index)}
		}
	}
	r := s.dispatch(tx, c)
	s.counts.applied(c.Op, &r)
	if c.Origin != 0 {
		s.sessions.Record(id, r.firstIndex())
	}
	return r
}

// firstIndex returns the index of the first event of a client's command, 0 if there is none.
func (r *Result) firstIndex() uint64 {
	switch {
	case r.Event != nil:
		return r.Event.Index
	case len(r.Batch) > 0:
		return r.Batch[0].Index
	}
	return 0
}

// dispatch executes a command. It is the only place that maps operations to their code.
func (s *Store) dispatch(tx *txn, c *Command) (r Result) {
	switch c.Op {
	case OpSet:
		r.Event, r.Err = tx.set(c)
	case OpCreate:
		r.Event, r.Err = tx.create(c, c.Key)
	case OpCreateInOrder:
		r.Event, r.Err = tx.create(c, c.Key.Child(fmt.Sprintf("%020d", tx.nextIndex())))
	case OpUpdate:
		r.Event, r.Err = tx.update(c)
	case OpCompareAndSwap:
		r.Event, r.Err = tx.compareAndSwap(c)
	case OpDelete:
		r.Event, r.Err = tx.delete(c)
	case OpCompareAndDelete:
		r.Event, r.Err = tx.compareAndDelete(c)
	case OpBatch:
		r.Batch, r.Err = s.applyBatch(tx, c.Batch)
	case OpCheck:
		r.Err = tx.check(c)
	case OpCheckDir:
		r.Err = tx.checkDir(c)
	case OpAdvance:
		r.Expired = tx.advance(c)
	case OpRenumber:
		tx.head.renumber(c.PrevIndex)
	case OpForget:
		r.Err = tx.forget(c)
		r.Forgot = r.Err == nil
	case OpTick:
	default:
		tx.err = fmt.Errorf("store: operation %d is unknown", c.Op)
	}
	return r
}
