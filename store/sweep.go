package store

import (
	"errors"
	"time"

	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// sweepPause is the pause between two steps of the sweeper. A step takes a few milliseconds.
const sweepPause = 10 * time.Millisecond

// wakeSweeper tells the sweeper that there may be a new removal. It does not block.
func (s *Store) wakeSweeper() {
	select {
	case s.sweeperWake <- struct{}{}:
	default:
	}
}

// runSweeper deletes the keys that removals mask (see removals.go), until the store closes.
func (s *Store) runSweeper() {
	timer := time.NewTimer(sweepPause)
	defer timer.Stop()
	for {
		select {
		case <-s.sweeperWake:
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

// sweep does one step, and reports whether work remains.
func (s *Store) sweep() (more bool) {
	if s.engine.Err() != nil {
		return false
	}
	if s.engine.Busy() {
		return true // let the flusher catch up, so that writers are not blocked
	}
	m, ok := s.engine.Head().removals.unswept()
	if !ok {
		return false
	}
	if m.next >= treekey.ExpiryEnd {
		return s.finishSweep(m)
	}
	found, err := s.findMasked(m)
	if errors.Is(err, ErrClosed) {
		return false
	}
	if err != nil {
		_ = s.base.Fail(err)
		return false
	}
	return s.deleteMasked(m, found)
}

// sweepBatch holds the masked keys that one step of the sweeper has found.
type sweepBatch struct {
	removal removal
	view    *view
	keys    []string
	next    string // key at which the next step continues
	err     error
}

// findMasked finds the next keys to delete. It does not hold applyMu, because it may have to pass a
// million tombstones. The removal cannot mask further keys later, but a key that was found may be
// written again before deleteMasked runs.
func (s *Store) findMasked(m removal) (*sweepBatch, error) {
	v, err := s.currentView()
	if err != nil {
		return nil, err
	}
	defer v.Release()
	b := &sweepBatch{removal: m, view: &v}
	if m.next[0] == treekey.SpaceNode {
		b.next = b.findNodes(s.opt.limits.swept)
	} else {
		b.next = b.findExpiryEntries(s.opt.limits.swept)
	}
	return b, b.err
}

// deleteMasked deletes the found keys that have not been written since, and reports whether work
// remains.
func (s *Store) deleteMasked(m removal, found *sweepBatch) (more bool) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	tx := s.begin(0)
	if now, ok := tx.head.removals.unswept(); !ok || now != m || tx.view.DB() != found.view.DB() {
		return ok // Restore has replaced the tree meanwhile
	}
	for _, key := range found.keys {
		changed, err := tx.view.ChangedSince(&found.view.View, []byte(key))
		tx.fail(err)
		if !changed {
			tx.stageTombstone(key, tx.head.Frontier)
		}
	}
	if tx.err != nil {
		_ = s.base.Fail(tx.err)
		return false
	}
	m.next = found.next
	tx.head.removals = tx.head.removals.replace(m)
	s.publish(&tx)
	return true
}

func (b *sweepBatch) fail(err error) {
	if b.err == nil {
		b.err = err
	}
}

// seekCost is the cost of starting a scan, counted in keys.
const seekCost = 16

// findNodes collects masked nodes until the budget, counted in keys, is spent. It returns the key
// at which to continue; after the last node that is the start of the expiry queue. A subtree
// occupies several key ranges; see treekey.DescendantRange.
func (b *sweepBatch) findNodes(budget int) (next string) {
	m := &b.removal
	next = m.next
	for ; budget > 0; budget -= seekCost {
		from, to := treekey.DescendantRange(m.dir.path, treekey.ParentLength(next))
		rest := ""
		b.fail(b.view.Scan(max(from, next), to, b.view.head.Frontier, 0, func(key string, v mvcc.Version) bool {
			if budget <= 0 {
				rest = key
				return false
			}
			budget -= 1 + len(v.Value)/4096
			if v.Index < m.index {
				b.keys = append(b.keys, key)
			}
			return true
		}))
		if rest != "" || b.err != nil {
			return rest
		}
		var err error
		if next, err = b.view.nextRange(m.dir, treekey.ParentLength(next)+1); next == "" {
			b.fail(err)
			return treekey.ExpiryStart
		}
	}
	return next
}

// nextRange returns the start of the next range that may hold descendants of dir whose parent's
// path has at least the given length, or "" if there is none.
func (v *view) nextRange(dir Key, length int) (string, error) {
	from, _ := treekey.DescendantRange(dir.path, length)
	found := ""
	err := v.Scan(from, treekey.NodesEnd, v.head.Frontier, 0, func(key string, _ mvcc.Version) bool {
		found = key
		return false
	})
	if found == "" || err != nil {
		return "", err
	}
	from, to := treekey.DescendantRange(dir.path, treekey.ParentLength(found))
	if found >= to {
		from, _ = treekey.DescendantRange(dir.path, treekey.ParentLength(found)+1)
	}
	return from, nil
}

// findExpiryEntries is findNodes for the expiry queue.
func (b *sweepBatch) findExpiryEntries(budget int) (next string) {
	if b.view.head.withTTL == 0 {
		return treekey.ExpiryEnd
	}
	m := &b.removal
	next = treekey.ExpiryEnd
	b.fail(b.view.Scan(m.next, treekey.ExpiryEnd, b.view.head.Frontier, 0, func(key string, v mvcc.Version) bool {
		if budget--; budget < 0 {
			next = key
			return false
		}
		if v.Index < m.index && m.dir.Contains(Key{path: treekey.ParentPath(key)}) {
			b.keys = append(b.keys, key)
		}
		return true
	}))
	return next
}

// finishSweep marks a removal as swept, and corrects head.withTTL, which has included the masked
// nodes until now. They cannot be subtracted step by step: a torn flush may keep a step's
// tombstones and lose its count.
func (s *Store) finishSweep(m removal) (more bool) {
	surplus, err := s.countSurplus()
	if errors.Is(err, ErrClosed) {
		return false
	}
	if err != nil {
		_ = s.base.Fail(err)
		return false
	}
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	tx := s.begin(0)
	if now, ok := tx.head.removals.unswept(); !ok || now != m {
		return ok // Restore has replaced the tree meanwhile
	}
	m.next, m.swept = "", tx.head.Frontier
	tx.head.withTTL -= surplus
	tx.head.removals = tx.head.removals.replace(m)
	s.publish(&tx)
	_, more = tx.head.removals.unswept()
	return more
}

// countSurplus returns head.withTTL minus the number of entries in the expiry queue.
func (s *Store) countSurplus() (int, error) {
	v, err := s.currentView()
	if err != nil {
		return 0, err
	}
	defer v.Release()
	surplus := v.head.withTTL
	if surplus == 0 {
		return 0, nil
	}
	interrupted := s.interrupted(nil)
	var stopped error
	err = v.Scan(treekey.ExpiryStart, treekey.ExpiryEnd, v.head.Frontier, 0, func(string, mvcc.Version) bool {
		if surplus--; surplus%checkEvery == 0 {
			stopped = interrupted()
		}
		return stopped == nil
	})
	return surplus, errors.Join(err, stopped)
}
