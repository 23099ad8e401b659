package store

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/store/internal/lasting"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// This file feeds the lasting versions, and past.go reads them. They are fed after a command is published, so they
// cannot change its result or the hash.

// LastingOptions says which versions outlast the history: those of keys without a TTL.
type LastingOptions struct {
	Age     time.Duration // for how long a replaced version is kept; 0 keeps none, and drops those that are stored
	Bytes   int64         // lowers their limit, unless it is 0
	Skip    []string      // top-level directories whose versions are not kept
	Durable func() bool   // reports whether they may be stored yet; nil means yes
	Details func() bool   // the same for the format of cluster version 5

	// InLayout reports whether a key below Skip is part of a lock, a queue or the like. Nil means that none is.
	InLayout func(path string) bool
}

const (
	lastingBytes      = 16 << 20 // for all groups together
	leastLastingBytes = 2 << 20  // for each group, if the memory allows it
	lastingShare      = 16       // how many times they fit into Options.MemoryBytes
	lastingTick       = time.Minute

	// leastShared is the size from which a version is not copied. A smaller one would keep its whole pack in memory.
	leastShared = 32 << 10

	// maxLastingRemoved is how many nodes of lazily removed directories one command reads to keep them.
	// Other writes wait meanwhile.
	maxLastingRemoved = 10_000
)

func (o *Options) lastingLimit() int {
	limit := max(lastingBytes/int64(o.Groups), leastLastingBytes)
	if o.Lasting != nil {
		limit = min(limit, cmp.Or(o.Lasting.Bytes, limit))
	}
	return int(min(limit, cmp.Or(o.MemoryBytes/lastingShare, limit)))
}

// keeper holds the lasting versions of a store. Store.applyMu guards it.
type keeper struct {
	log      *lasting.Log  // nil if none are kept
	stored   bool          // the database has some
	replaced []replacement // by the current command
	user     string        // a copy of the last Command.User, which does not keep its log entry in memory
}

// replacement is a change of one node.
type replacement struct {
	key     Key
	index   uint64
	old     prior
	lasting bool // there is a new version, and it has no TTL
	equal   bool // and the old version differs only in its indexes
}

// onlyExpiring reports whether the node has no version without a TTL, before or after the change.
func (r *replacement) onlyExpiring() bool { return !r.lasting && (!r.old.found || r.old.hasTTL) }

func (k *keeper) note(r replacement) {
	if k.log != nil {
		k.replaced = append(k.replaced, r)
	}
}

// keepVersions passes on what a published command has replaced. A rejected batch has no events, and so adds nothing.
func (s *Store) keepVersions(tx *txn, r *Result) {
	rest := s.keeper.replaced
	if len(rest) == 0 {
		return
	}
	events := r.Batch
	if r.Event != nil {
		events = []*Event{r.Event}
	} else if r.Expired != nil {
		events = r.Expired
	}
	room := removalRoom{nodes: maxLastingRemoved, bytes: s.opt.lastingLimit() / 2}
	edits := countEdits(r.Batch, rest)
	for i, e := range events {
		c := lasting.Change{Index: e.Index, Time: tx.time, User: tx.user, Removes: e.Action.Removes(), Edits: edits}
		if r.Batch != nil { // MaxBatchOps indexes of one of 64 groups span less than 1<<16
			c.Continues, c.Lead, c.Trail = i > 0, uint16(e.Index-events[0].Index), uint16(tx.head.Newest-e.Index)
		} else if e.Action == ActionExpire {
			c.Time = cmp.Or(c.Time, e.Prev.Expiration/int64(time.Millisecond))
		}
		for ; len(rest) > 0 && rest[0].index == e.Index; rest = rest[1:] {
			s.keepVersion(&rest[0], e, c)
		}
		if e.removed != nil {
			if m := tx.head.removals.last(e.Node.Key.path, e.Index); m != nil && m.index == e.Index {
				s.keepRemoved(e, c, &room)
			}
		}
	}
	if len(events) > 0 {
		s.keeper.log.EndCommand(tx.head.Newest, tx.time)
		s.countEvicted()
	}
	clear(s.keeper.replaced)
	s.keeper.replaced = s.keeper.replaced[:0]
}

// countEdits returns lasting.Change.Edits. A directory with a TTL counts when it is removed, because of its keys.
func countEdits(batch []*Event, replaced []replacement) (count uint16) {
	for _, e := range batch {
		edits := e.Action.Removes() && e.Node.Dir
		for ; len(replaced) > 0 && replaced[0].index == e.Index; replaced = replaced[1:] {
			r := &replaced[0]
			edits = edits || r.key == e.Node.Key && !r.equal && !r.onlyExpiring()
		}
		if edits {
			count++
		}
	}
	return count
}

// skipped returns the directory of LastingOptions.Skip that has k, or "".
func (s *Store) skipped(k Key) string {
	if top := k.path[:min(1+len(k.First()), len(k.path))]; s.opt.Lasting != nil && slices.Contains(s.opt.Lasting.Skip, top) {
		return top
	}
	return ""
}

// inLayout applies LastingOptions.InLayout to a key that is skipped.
func (s *Store) inLayout(k Key) bool {
	return s.opt.Lasting.InLayout != nil && s.opt.Lasting.InLayout(k.path)
}

// keepVersion keeps one change of the event e, or notes that it is lost. c has what all changes of e share.
func (s *Store) keepVersion(r *replacement, e *Event, c lasting.Change) {
	log, path := s.keeper.log, r.key.path
	if dir := s.skipped(r.key); dir != "" {
		log.Lose(dir, path, c.Index)
		return
	}
	// A directory that expires is kept with its keys, since its TTL may have been a mistake.
	if r.onlyExpiring() && (!r.old.dir || e.Action != ActionExpire) {
		log.LoseExpiring(path, c.Index)
		return
	}
	if above := len(path) - len(e.Node.Key.path); above >= 0 && !e.Refresh { // a new parent has no event
		c.Action, c.Above = uint8(e.Action), uint16(above)
	}
	if c.User != s.keeper.user {
		s.keeper.user = strings.Clone(c.User)
	}
	c.OldIndex, c.Equal, c.Expires, c.User = r.old.version, r.equal, !r.lasting && !c.Removes, s.keeper.user
	if c.Equal && log.Extend(path, c) || !log.Admits(path, c.Index, r.old.version, len(r.old.value)) {
		return
	}
	if c.Old = r.old.stored; len(c.Old) < leastShared {
		c.Old = strings.Clone(c.Old)
	}
	log.Add(path, c)
}

// equalVersions is record.equals for stored records.
func equalVersions(a, b string) bool {
	first, errA := decodeRecord(a, 0)
	second, errB := decodeRecord(b, 0)
	return errA == nil && errB == nil && first.equals(&second)
}

// removalRoom is what may still be read of removed directories.
type removalRoom struct{ nodes, bytes int }

// keepRemoved keeps the nodes below a directory that e has removed lazily, as far as there is room.
func (s *Store) keepRemoved(e *Event, c lasting.Change, room *removalRoom) {
	if dir := s.skipped(e.Node.Key); dir != "" {
		s.keeper.log.LoseBelow(dir, e.Index, changelist.Unkept)
		return
	}
	var v view
	v.View, v.head = s.engine.WriterView()
	keep := func(k Key, r record) { s.keepVersion(&replacement{key: k, old: prior{r, true}}, e, c) }
	if !v.descendants(e.Node.Key, e.Index-1, room, keep) {
		s.keeper.log.LoseBelow(e.Node.Key.path, e.Index, changelist.Lost)
	}
}

// descendants visits the nodes that were below dir at an index, and reports whether it has seen all.
func (v *view) descendants(dir Key, at uint64, room *removalRoom, visit func(Key, record)) (all bool) {
	v.ScanOnce, all = true, true
	for dirs := []Key{dir}; all && len(dirs) > 0; dirs = dirs[1:] {
		from, to := treekey.ChildRange(dirs[0].path)
		err := v.scanChildren(from, to, at, func(key string, version mvcc.Version) bool {
			r, err := decodeRecord(version.Value, version.Index)
			room.nodes, room.bytes = room.nodes-1, room.bytes-len(key)-len(version.Value)
			if all = err == nil && room.nodes >= 0 && room.bytes >= 0; all {
				k := dirs[0].Child(key[len(from):])
				if visit(k, r); r.dir {
					dirs = append(dirs, k)
				}
			}
			return all
		})
		all = all && err == nil
	}
	return all
}

// loadVersions continues with the lasting versions of a database. If they are unreadable, it begins anew:
// they are no reason to give up the present keys.
func (s *Store) loadVersions() error {
	v, err := s.historyView()
	if err != nil {
		return err
	}
	defer v.Release()
	journal, err := v.DB().Journal()
	if err != nil {
		return err
	}
	o, h := s.opt.Lasting, &v.head
	s.keeper = keeper{stored: len(journal) > len(lasting.Off)}
	if o != nil && o.Age == 0 || o == nil && !s.keeper.stored {
		if s.keeper.stored {
			s.flushSoon()
		}
		return nil
	}
	log, err := lasting.Load(journal, h.Newest, s.opt.lastingLimit())
	if err != nil {
		s.opt.Logger.Warn().Err(err).Msg("the lasting versions cannot be read, and begin anew")
	}
	if log == nil {
		log = lasting.New(h.Frontier, s.opt.lastingLimit())
	}
	log.InferCauses(lasting.Tree{
		Lookup:  v.present,
		Skipped: func(path string) bool { return s.skipped(Key{path: path}) != "" },
		IsDir:   func(version string) bool { return version[0]&recordDir != 0 },
	})
	log.Infer(equalVersions)
	s.keeper.log = log
	log.EndCommand(h.Frontier, v.timeOfEvent(h.Newest))
	if o != nil {
		log.Tick(0, o.Age)
	}
	return nil
}

// present describes a path for lasting.Tree. An unreadable key is reported as a permanent directory, the kind
// whose gap is most likely a loss.
func (v *view) present(path string) lasting.Present {
	permanentDir := lasting.Present{Exists: true, Dir: true}
	if path == "" {
		return permanentDir
	}
	r, found, err := v.record(Key{path: path}, v.head.Frontier)
	if err != nil {
		return permanentDir
	}
	return lasting.Present{Exists: found, Dir: r.dir, HasTTL: r.hasTTL}
}

// flushSoon schedules a flush though no key has changed. No command may be applied concurrently.
func (s *Store) flushSoon() { s.engine.Publish(nil, s.engine.Head()) }

// journal returns what a flush must write of the lasting versions.
func (s *Store) journal() (w mvcc.JournalWrite) {
	switch k, o := &s.keeper, s.opt.Lasting; {
	case k.log == nil && k.stored:
		w.Bytes, w.Replace, k.stored = []byte(lasting.Off), true, false
	case k.log != nil && (k.stored || o.Durable == nil || o.Durable()):
		if o != nil && (o.Details == nil || o.Details()) {
			k.log.UseDetails()
		}
		w.Bytes, w.Replace = k.log.Flush(s.engine.Head().Newest)
		k.stored = true
	}
	return w
}

// runAging lets the lasting versions age until the store is closed.
func (s *Store) runAging() {
	step := min(max(s.opt.Lasting.Age/10, time.Second), lastingTick)
	ticker := time.NewTicker(step)
	defer ticker.Stop()
	for {
		select {
		case <-s.closing:
			return
		case <-ticker.C:
			s.ageVersions(step)
		}
	}
}

func (s *Store) ageVersions(passed time.Duration) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if s.keeper.log.Tick(passed, s.opt.Lasting.Age); s.keeper.log.Unsaved() {
		s.flushSoon()
	}
}

// shrinkVersions cuts the lasting versions to limit bytes.
func (s *Store) shrinkVersions(limit int64) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	if log := s.keeper.log; log != nil {
		log.Shrink(int(min(limit, lastingBytes)), s.Frontier())
		s.countEvicted()
	}
}

func (s *Store) countEvicted() {
	if n := s.keeper.log.TakeEvicted(); n > 0 {
		s.counts.evicted.Add(n)
	}
}

// EvictedVersions returns how many edits have lost their lasting version early since the store was opened.
func (s *Store) EvictedVersions() uint64 { return s.counts.evicted.Load() }
