package store

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store/timeindex"
)

// lastingModel compares a store that has a short history with one that has never dropped an event.
type lastingModel struct {
	*testing.T
	*rand.Rand
	store, oracle *Store
	log           []Command // command i has the time i+1
	frontiers     []uint64  // after each
	calm          bool      // nothing happens that may lose a version
	known         int       // nodes that were read
}

func TestLastingVersionsAreRightOrNamedUnknown(t *testing.T) {
	simtest.Long(t)
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := lastingModel{T: t, Rand: rand.New(rand.NewPCG(seed, 1)), calm: seed%3 == 0}
			o := Options{MemoryBytes: 32 << 20, limits: limits{3, 100, 2}}
			m.oracle = openFor(t, o)
			o.History, o.Lasting = 3, &LastingOptions{Age: 10 * time.Hour}
			if !m.calm {
				o.Lasting.Bytes, o.Lasting.Skip = int64(seed%3*seed*2000+6000), []string{"/c"}
			}
			m.store = openFor(t, o)
			defer func() { mustClose(t, m.store); mustClose(t, m.oracle) }()
			for range 700 {
				m.step()
				back := m.IntN(min(len(m.log), 20<<m.IntN(6)))
				m.checkRead(m.key().Parent(), len(m.log)-1-back)
				m.checkRead(m.key(), len(m.log)-1-back)
				m.checkHistory(m.key())
			}
			if m.store.engine.Head().Hash != m.oracle.engine.Head().Hash || m.known < 300 {
				t.Errorf("the hashes differ, or %d nodes are too few", m.known)
			}
		})
	}
}

func (m *lastingModel) key() (k Key) {
	for range 1 + min(m.IntN(6), 2) {
		k = k.Child([]string{"a", "_b", "c"}[m.IntN(3)])
	}
	return k
}

func (m *lastingModel) write() Command {
	c := Command{Op: []Op{OpSet, OpSet, OpSet, OpUpdate, OpDelete}[m.IntN(5)], Key: m.key(), Recursive: true, Dir: m.IntN(4) == 0}
	if !c.Dir {
		c.Value = fmt.Sprint(m.Uint32())
	}
	c.HasTTL = !m.calm && m.IntN(6) == 0
	c.Refresh = c.HasTTL && m.IntN(3) == 0
	return c
}

func (m *lastingModel) step() {
	c := m.write()
	switch m.IntN(10) {
	case 0, 1:
		c = Command{Op: OpBatch, Batch: []Command{c, m.write(), m.write()}}
	case 2:
		c = Command{Op: OpAdvance, Clock: m.oracle.engine.Head().clock, Step: int64(Tick)}
	}
	c.Time, c.User, c.Floor = int64(len(m.log)+1), fmt.Sprint("u", m.IntN(3)), m.oracle.Frontier()+m.Uint64N(2)
	c.Expiration = 1e18 // an expiry then dates nothing
	mustApply(m, m.store, c)
	m.log, m.frontiers = append(m.log, c), append(m.frontiers, mustApply(m, m.oracle, c).Index)
	switch n := m.IntN(200); {
	case n == 0:
		_ = m.store.Tear(func() bool { return m.IntN(2) == 0 })
		_ = m.store.Close()
		m.store = openFor(m, m.store.opt)
		for _, c := range m.log[m.store.Applied():] {
			mustApply(m, m.store, c)
		}
	case n == 1:
		if err := m.store.Restore(bytes.NewReader(snapshotBytes(m.T, m.store)), nil); err != nil {
			m.Fatal(err)
		}
	case n < 12:
		m.store.engine.Flush()
	case m.calm:
	case n < 14:
		m.store.shrinkVersions(m.Int64N(5000))
	case n < 16:
		m.store.keeper.log.Admits("/a", m.store.Frontier(), 0, 2<<20) // uses up the allowance
	case n < 24:
		m.store.ageVersions(time.Hour)
	}
}

func describeNode(n *Node) string {
	if n == nil {
		return "-"
	}
	return fmt.Sprint(n.Key, n.Dir, n.Value, n.HasTTL, n.CreatedIndex, n.ModifiedIndex)
}

// readPast returns all nodes at and below k. If nothing is known, k is unknown.
func readPast(t *testing.T, s *Store, k Key, index uint64, partial bool) (nodes map[Key]string, unknown []Key) {
	t.Helper()
	r, rejected := ReadPast([]*Store{s}, k, true, index, partial)
	switch {
	case rejected != nil && rejected.Code == CodeEventIndexCleared:
		return nil, []Key{k}
	case rejected != nil:
		return nil, nil
	}
	if nodes = map[Key]string{k: describeNode(r.Event.Node)}; r.Tree == nil {
		return nodes, nil
	}
	defer r.Tree.Close()
	r.Tree.page = 1 + int(index*37%400)
	_, _ = r.Tree.Select(Selection{Hidden: true, Progress: index%2 == 0})
	for e, err := r.Tree.Next(); e != nil || err != nil; e, err = r.Tree.Next() {
		if err != nil || nodes[e.Node.Key] != "" {
			t.Fatalf("%v is repeated, or %v", e, err)
		}
		if e.Large > 0 {
			e.Node.Value, _ = r.Tree.Value()
		}
		if !e.Skipped {
			nodes[e.Node.Key] = describeNode(&e.Node)
		}
	}
	if partial {
		unknown = r.Tree.Unknown()
	}
	return nodes, unknown
}

// checkRead reads the state after a command, by its index or by its time.
func (m *lastingModel) checkRead(k Key, command int) {
	index := m.frontiers[command]
	want, _ := readPast(m.T, m.oracle, k, index, false)
	if index < m.store.engine.Head().Base() && m.IntN(2) == 0 {
		h, err := m.store.PastTimes()
		if err != nil {
			m.Fatal(err)
		}
		index, err = h.Find(timeindex.Query{At: time.UnixMilli(int64(command + 1)), Now: time.UnixMilli(1e6), Started: time.UnixMilli(1)}, "")
		if h.Release(); err != nil && !m.calm {
			return
		}
	}
	got, unknown := readPast(m.T, m.store, k, index, m.IntN(4) > 0)
	for key, node := range got {
		if m.known++; node != want[key] {
			m.Fatalf("%s at %d: got %q, want %q", k, index, node, want[key])
		}
	}
	for key := range want {
		if got[key] == "" && !slices.ContainsFunc(unknown, func(top Key) bool { return top.Contains(key) }) {
			m.Fatalf("%s at %d: %s is missing, and not in %v", k, index, key, unknown)
		}
	}
	if m.calm && len(unknown) > 0 {
		m.Fatalf("%s at %d: %v are unknown without a reason", k, index, unknown)
	}
}

func (m *lastingModel) checkHistory(k Key) {
	describe := func(r Revision) string {
		e := r.Event
		if e.Node.Key != k && !m.calm { // the removed directory may be unknown
			return fmt.Sprint(e.Action, r.Time, r.User, e.Node.Key)
		}
		return fmt.Sprint(e.Action, r.Time, r.User, describeNode(e.Node), describeNode(e.Prev))
	}
	var since uint64
	got := map[uint64]string{}
	for q := (RevisionQuery{Limit: 1 + m.IntN(9)}); ; {
		page, err := m.store.Revisions(k, q)
		if err != nil {
			m.Fatal(err)
		}
		for _, r := range page.Revisions {
			got[r.Event.Index] += describe(r)
		}
		if since, q.Before = page.Since, page.Next; page.Next == 0 {
			break
		}
	}
	all, _ := m.oracle.Revisions(k, RevisionQuery{Limit: 10_000})
	for _, r := range all.Revisions {
		if i := r.Event.Index; got[i] != describe(r) && (got[i] != "" || i > since || m.calm) {
			m.Fatalf("%s at %d, complete since %d: got %q, want %q", k, i, since, got[i], describe(r))
		}
		delete(got, r.Event.Index)
	}
	if len(got) > 0 {
		m.Fatalf("%s never had %v", k, got)
	}
}
