package store

import (
	"errors"
	"time"
)

// limits bound what one step may do, so that other writes need not wait long for it.
type limits struct {
	removed int // nodes below a directory that are removed with it at once
	expired int // notes of the expiry queue that one OpAdvance sees to
	swept   int // places that one step of the sweeper looks at
}

// A thousand nodes take some ten milliseconds. removed and expired decide what Apply
// does, and are the same on all members for good: another value needs another
// format of commands.
const (
	defaultRemoved = 1024
	defaultExpired = 1024
	defaultSwept   = 512

	// removedBytes is how much the nodes may hold that are removed with a directory at once.
	removedBytes = 4 << 20
)

// sweepPause is between two steps of the sweeper. They take a few milliseconds.
const sweepPause = 10 * time.Millisecond

// runSweeper empties what removals have left behind.
func (s *Store) runSweeper() {
	timer := time.NewTimer(sweepPause)
	defer timer.Stop()
	for {
		select {
		case <-s.removed:
		case <-s.closing:
			return
		}
		for s.sweep() {
			timer.Reset(sweepPause)
			select {
			case <-timer.C:
			case <-s.closing:
				return
			}
		}
	}
}

// sweep does a step of what is to be swept, and reports whether there is more.
func (s *Store) sweep() (more bool) {
	if s.commit.reason() != nil {
		return false
	}
	if s.commit.pending.Load() > s.commit.full/8 {
		return true // what is pending is written first, or writers would have to wait for room
	}
	m, ok := s.kv.current().removals.unswept()
	if !ok {
		return false
	}
	if m.next >= queueEnd {
		return s.finishSweep(m)
	}
	found, err := s.findHidden(m)
	if errors.Is(err, ErrClosed) {
		return false
	}
	if err != nil {
		_ = s.broken(s.failIfDamaged(err))
		return false
	}
	return s.deleteHidden(m, found)
}

// sweepBatch is what a step of the sweeper finds: places that a removal hides.
type sweepBatch struct {
	removal removal
	view    *view
	drops   uint64 // of generations, before the search
	places  []string
	next    string // where to go on
	err     error
}

// findHidden looks for the next places to be emptied. It holds nobody up, because there may be a million
// between them that were emptied before. No place becomes hidden later; one that is found may be written again.
func (s *Store) findHidden(m removal) (*sweepBatch, error) {
	drops := s.kv.dropped()
	v, err := s.kv.latest()
	if err != nil {
		return nil, err
	}
	defer v.release()
	h := &sweepBatch{removal: m, view: &v, drops: drops}
	if m.next[0] == spaceNode {
		h.next = h.findNodes(s.opt.limits.swept)
	} else {
		h.next = h.findExpiryEntries(s.opt.limits.swept)
	}
	return h, h.err
}

// deleteHidden empties what was found, and reports whether there is more to be swept.
func (s *Store) deleteHidden(m removal, found *sweepBatch) (more bool) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	tx := s.begin(0)
	if now, ok := tx.head.removals.unswept(); !ok || now != m || tx.view.db != found.view.db {
		return ok // a Restore has come in between
	}
	for _, place := range found.places {
		still, err := found.stillHidden(&tx.view, place)
		tx.fail(err)
		if still {
			tx.stageTombstone(place, tx.head.frontier)
		}
	}
	if tx.err != nil {
		_ = s.broken(s.failIfDamaged(tx.err))
		return false
	}
	m.next = found.next
	tx.head.removals = tx.head.removals.replace(m)
	s.publishSwept(&tx)
	return true
}

// stillHidden reports whether nothing was written to a place since it was found. What was is in
// memory, unless a generation has been dropped meanwhile.
func (h *sweepBatch) stillHidden(now *view, place string) (bool, error) {
	p, known, moment := now.known([]byte(place), now.head.frontier)
	if known {
		return !p.gone && p.index < h.removal.index, nil
	}
	if moment.drops == h.drops {
		return true, nil
	}
	_, index, found, err := now.getStored([]byte(place), now.head.frontier)
	return found && index < h.removal.index, err
}

func (h *sweepBatch) fail(err error) {
	if h.err == nil {
		h.err = err
	}
}

// publishSwept is publish for changes that nobody can see.
func (s *Store) publishSwept(tx *txn) {
	s.commit.note(s.kv.publish(tx.staged, tx.head))
	clear(tx.staged)
	s.staged = tx.staged[:0]
}

// queueEnd is behind all notes of the expiry queue.
const queueEnd = string(rune(spaceQueue + 1))

// seekCost is how many places a scan costs that finds none.
const seekCost = 16

// findNodes finds about so many nodes, or looks in some directories in vain, and returns
// where to go on: the expiry queue after the last one.
//
// Places sort by the length of the parent's path first. So what is below a
// directory is in as many runs as there are such lengths.
func (h *sweepBatch) findNodes(left int) (next string) {
	m := &h.removal
	next = m.next
	for ; left > 0; left -= seekCost {
		from, to := descendantRange(m.dir, parentLength(next))
		rest := ""
		h.fail(h.view.scanStored(max(from, next), to, h.view.head.frontier, 0, func(place string, v version) bool {
			if left <= 0 {
				rest = place
				return false
			}
			left -= 1 + len(v.value)/4096
			if v.index < m.index {
				h.places = append(h.places, place)
			}
			return true
		}))
		if rest != "" || h.err != nil {
			return rest
		}
		if next = h.nextRun(m.dir, parentLength(next)+1); next == "" {
			return string(rune(spaceQueue))
		}
	}
	return next
}

// nextRun returns where nodes below dir may be whose parents' paths have the given
// length or more, "" if there are none.
func (h *sweepBatch) nextRun(dir Key, length int) string {
	from, _ := descendantRange(dir, length)
	found := ""
	h.fail(h.view.scanStored(from, string(rune(spaceNode+1)), h.view.head.frontier, 0, func(place string, _ version) bool {
		found = place
		return false
	}))
	if found == "" {
		return ""
	}
	from, to := descendantRange(dir, parentLength(found))
	if found >= to {
		from, _ = descendantRange(dir, parentLength(found)+1)
	}
	return from
}

// findExpiryEntries looks at so many notes of the expiry queue, and returns where to go on.
func (h *sweepBatch) findExpiryEntries(left int) (next string) {
	if h.view.head.timed == 0 {
		return queueEnd
	}
	m := &h.removal
	next = queueEnd
	h.fail(h.view.scanStored(m.next, queueEnd, h.view.head.frontier, 0, func(place string, v version) bool {
		if left--; left < 0 {
			next = place
			return false
		}
		if v.index < m.index && m.dir.Contains(Key{path: parentOf(place)}) {
			h.places = append(h.places, place)
		}
		return true
	}))
	return next
}

// finishSweep says that a removal hides nothing any more. Until then nodes that it has hidden
// were counted as having a TTL. How many they were is not counted while they are swept,
// because what a crash leaves of that cannot be told from what was not begun.
func (s *Store) finishSweep(m removal) (more bool) {
	surplus, err := s.countSurplus()
	if errors.Is(err, ErrClosed) {
		return false
	}
	if err != nil {
		_ = s.broken(s.failIfDamaged(err))
		return false
	}
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	tx := s.begin(0)
	if now, ok := tx.head.removals.unswept(); !ok || now != m {
		return ok // a Restore has come in between
	}
	m.next, m.swept = "", tx.head.frontier
	tx.head.timed -= surplus
	tx.head.removals = tx.head.removals.replace(m)
	s.publishSwept(&tx)
	_, more = tx.head.removals.unswept()
	return more
}

// countSurplus returns by how much the number of nodes with a TTL is above that of
// notes in the expiry queue.
func (s *Store) countSurplus() (int, error) {
	v, err := s.kv.latest()
	if err != nil {
		return 0, err
	}
	defer v.release()
	surplus := v.head.timed
	if surplus == 0 {
		return 0, nil
	}
	interrupted := s.interrupted(nil)
	var stopped error
	err = v.scanStored(string(rune(spaceQueue)), queueEnd, v.head.frontier, 0, func(string, version) bool {
		if surplus--; surplus%checkEvery == 0 {
			stopped = interrupted()
		}
		return stopped == nil
	})
	return surplus, errors.Join(err, stopped)
}
