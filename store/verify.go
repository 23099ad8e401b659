package store

import (
	"errors"
	"fmt"

	"github.com/cespare/xxhash/v2"

	"github.com/witan-kv/witan/store/internal/lasting"
	"github.com/witan-kv/witan/store/internal/mvcc"
	"github.com/witan-kv/witan/store/internal/treekey"
)

// Report summarises the content of a verified store.
type Report struct {
	Nodes, Directories, WithTTL int // Nodes counts files and directories
	Events                      int // in the history
	Index, RaftIndex, Hash      uint64
	Lineage                     string
}

// Verify reads a whole store, which must not be open. It checks the checksums, the tree, the
// expiry queue, the history, and their counts in the checkpoint. The error joins all faults
// found. If it wraps ErrDamaged, the store should be rebuilt from the other members.
func Verify(o Options) (report Report, err error) {
	if o.CacheBytes >= 0 {
		o.CacheBytes = 1 // the minimum: a single pass over the store gains little from a cache
	}
	s, err := newStore(o)
	if err != nil {
		return Report{}, err
	}
	err = s.base.Inspect(func() error {
		v, err := s.currentView()
		if err != nil {
			return err
		}
		defer v.Release()
		c := checker{store: s, view: &v, dirs: map[uint64]struct{}{xxhash.Sum64String(""): {}}}
		report, err = c.run()
		return err
	})
	return report, err
}

// checker collects the inconsistencies in a store.
type checker struct {
	store  *Store
	view   *view
	dirs   map[uint64]struct{} // hashes of the directories so far
	report Report
	faults []error
}

// maxFaults limits the number of faults that are reported individually.
const maxFaults = 20

func (c *checker) fault(format string, args ...any) {
	switch {
	case len(c.faults) < maxFaults:
		c.faults = append(c.faults, fmt.Errorf("store: group %d: %s: %w", c.store.opt.Group, fmt.Sprintf(format, args...), ErrDamaged))
	case len(c.faults) == maxFaults:
		c.faults = append(c.faults, fmt.Errorf("store: group %d: there is more", c.store.opt.Group))
	}
}

func (c *checker) run() (Report, error) {
	h := &c.view.head
	c.report = Report{Index: h.Frontier, RaftIndex: h.RaftIndex, Hash: h.Hash, Lineage: h.Lineage}
	for _, check := range []func() error{c.nodes, c.queue, c.history, c.versions} {
		if err := check(); err != nil {
			return c.report, errors.Join(errors.Join(c.faults...), fmt.Errorf("%w: %w", err, ErrDamaged))
		}
	}
	return c.report, errors.Join(c.faults...)
}

// nodes checks the tree. The scan returns a directory before its children.
func (c *checker) nodes() error {
	h := &c.view.head
	err := c.view.scanVisible(treekey.NodesStart, treekey.NodesEnd, h.Frontier, func(key string, v mvcc.Version) bool {
		k, ok := parseNodeKey(key)
		r, err := decodeRecord(v.Value, v.Index)
		if !ok || err != nil {
			c.fault("the node at %q cannot be read", key)
			return true
		}
		c.node(k, &r)
		return true
	})
	_, hiding := h.removals.unswept() // masked nodes are counted until they are swept
	if c.report.WithTTL != h.withTTL && (!hiding || c.report.WithTTL > h.withTTL) {
		c.fault("%d nodes have a TTL, the checkpoint says %d", c.report.WithTTL, h.withTTL)
	}
	return err
}

func (c *checker) node(k Key, r *record) {
	h := &c.view.head
	c.report.Nodes++
	if _, ok := c.dirs[xxhash.Sum64String(k.Parent().path)]; !ok {
		c.fault("%s is in no directory", k)
	}
	if r.dir {
		c.report.Directories++
		c.dirs[xxhash.Sum64String(k.path)] = struct{}{}
	}
	if r.created > r.modified || r.modified > h.Frontier {
		c.fault("%s was created at %d and modified at %d, the group is at %d", k, r.created, r.modified, h.Frontier)
	}
	if !r.hasTTL {
		return
	}
	c.report.WithTTL++
	if _, found, err := c.view.getVisible([]byte(treekey.Expiry(r.deadline, k.path)), h.Frontier); err != nil || !found {
		c.fault("%s is to expire and is not in the queue for it (%v)", k, err)
	}
}

// queue checks that each entry of the expiry queue matches a node and has not been skipped.
func (c *checker) queue() error {
	h := &c.view.head
	entries := 0
	err := c.view.scanVisible(treekey.ExpiryStart, treekey.ExpiryEnd, h.Frontier, func(key string, _ mvcc.Version) bool {
		entries++
		deadline, path, ok := treekey.ParseExpiry(key)
		k := Key{path: path}
		if !ok {
			c.fault("the expiry entry %q cannot be read", key)
			return true
		}
		r, found, err := c.view.record(k, h.Frontier)
		if err != nil || !found || !r.hasTTL || r.deadline != deadline {
			c.fault("%s is in the expiry queue and is not to expire then (%v)", k, err)
		}
		if deadline < h.nextDue {
			c.fault("%s should have expired already and never will", k)
		}
		return true
	})
	if entries != c.report.WithTTL {
		c.fault("the expiry queue has %d entries for %d nodes with a TTL", entries, c.report.WithTTL)
	}
	return err
}

// historyPage is how many events are read at once.
const historyPage = 1024

// history checks that every event in the history can be read.
func (c *checker) history() error {
	h := &c.view.head
	group, groups := uint64(c.store.opt.Group), uint64(c.store.opt.Groups)
	var first, last uint64
	for from := h.Oldest; h.Events > 0 && from <= h.Newest; {
		events, err := c.store.readEvents(c.view, from, h.Frontier, historyPage)
		if err != nil {
			return err
		}
		if len(events) == 0 {
			break
		}
		if first == 0 {
			first = events[0].Index
		}
		for _, e := range events {
			if e.Index%groups != group {
				c.fault("event %d is not of this group", e.Index)
			}
			last = e.Index
		}
		c.report.Events += len(events)
		from = last + 1
	}
	if c.report.Events != h.Events || h.Events > 0 && (first != h.Oldest || last != h.Newest) {
		c.fault("the history has %d events from %d to %d, the checkpoint says %d from %d to %d",
			c.report.Events, first, last, h.Events, h.Oldest, h.Newest)
	}
	if h.Newest > h.Frontier {
		c.fault("the newest event is %d, the group is at %d", h.Newest, h.Frontier)
	}
	return nil
}

// versions checks that the lasting versions can be read.
func (c *checker) versions() error {
	journal, err := c.view.DB().Journal()
	if err == nil {
		_, err = lasting.Load(journal, c.view.head.Newest, lastingBytes)
	}
	return err
}
