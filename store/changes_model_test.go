package store

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/changelist"
)

// changesModel extends lastingModel by the whole tree after each command, against which it checks lists of changes,
// the reversal of their rows, the causes of gaps, and forget.
type changesModel struct {
	lastingModel
	trees     []modelTree // trees[i] is before command i
	forgotten map[string]bool
	rows      int // that were checked
}

type modelTree map[string]changelist.State

func TestChangesUndoAndForgetFollowTheModel(t *testing.T) {
	seeds := uint64(12)
	if testing.Short() {
		seeds = 4
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := changesModel{trees: []modelTree{{}}, forgotten: map[string]bool{}}
			m.lastingModel = lastingModel{T: t, Rand: rand.New(rand.NewPCG(seed, 2)), calm: seed%4 == 0}
			o := Options{MemoryBytes: 32 << 20, limits: limits{3, 100, 2}}
			m.oracle = openFor(t, o)
			o.History, o.Lasting = []int{3, 40, 3, 40}[seed%4], &LastingOptions{Age: 10 * time.Hour}
			if !m.calm {
				o.Lasting.Bytes = int64(seed*1500 + 5000)
			}
			m.store = openFor(t, o)
			defer func() { mustClose(t, m.store); mustClose(t, m.oracle) }()
			for range 300 {
				m.step()
				m.noteTree()
				switch k := m.key().Parent(); m.IntN(40) {
				case 0:
					m.forget(k)
				case 1, 2:
					m.rewrite(m.key())
				default:
					m.checkChanges(k)
					m.checkPast(k, m.IntN(len(m.log)))
				}
			}
			if m.store.engine.Head().Hash != m.oracle.engine.Head().Hash || m.rows < 300 {
				t.Errorf("the hashes differ, or %d rows are too few", m.rows)
			}
		})
	}
}

func treeAt(s *Store, k Key, index uint64) (modelTree, []changelist.Gap, *Error) {
	r, rejected := ReadPast([]*Store{s}, k, true, index, true)
	if rejected != nil {
		return nil, nil, rejected
	}
	tree := modelTree{}
	add := func(n *Node) { tree[n.Key.path] = changelist.State{Value: n.Value, Dir: n.Dir, Expires: n.HasTTL} }
	if !k.IsRoot() {
		add(r.Event.Node)
	}
	if r.Tree == nil {
		return tree, nil, nil
	}
	defer r.Tree.Close()
	_, _ = r.Tree.Select(Selection{Hidden: true})
	for e, _ := r.Tree.Next(); e != nil; e, _ = r.Tree.Next() {
		add(&e.Node)
	}
	return tree, r.Tree.Gaps(), nil
}

func (m *changesModel) noteTree() {
	tree, _, _ := treeAt(m.oracle, Key{}, m.oracle.Frontier())
	m.trees = append(m.trees, tree)
}

func (m *changesModel) apply(c Command) {
	c.Time = int64(len(m.log) + 1)
	mustApply(m, m.store, c)
	m.log, m.frontiers = append(m.log, c), append(m.frontiers, mustApply(m, m.oracle, c).Index)
	m.noteTree()
}

func (m *changesModel) rewrite(k Key) {
	if now, found := m.trees[len(m.log)][k.path]; found {
		for range m.IntN(12) {
			m.apply(Command{Op: OpSet, Key: k, Value: now.Value})
		}
	}
}

func (m *changesModel) forget(k Key) {
	m.apply(Command{Op: OpForget, Key: k, Recursive: true})
	for _, tree := range m.trees {
		for path, s := range tree {
			if k.Contains(Key{path: path}) && len(s.Value) > 5 && s.Value != m.trees[len(m.log)][path].Value {
				m.forgotten[s.Value] = true
			}
		}
	}
	if m.store.engine.Head().removals != nil { // no read sees a masked node, but it is stored until it is swept
		return
	}
	snapshot := snapshotBytes(m.T, m.store)
	for value := range m.forgotten {
		if bytes.Contains(snapshot, []byte(value)) {
			m.Fatalf("a snapshot has the forgotten value %s", value)
		}
	}
}

// checkPast demands right values, none that is forgotten, and a gap of a fitting cause for each missing key.
func (m *changesModel) checkPast(k Key, command int) {
	got, gaps, rejected := treeAt(m.store, k, m.frontiers[command])
	if rejected != nil && rejected.Code == CodeEventIndexCleared {
		return
	}
	want := m.trees[command+1]
	for path, s := range got {
		if was, found := want[path]; !found || s != was || m.forgotten[s.Value] {
			m.Fatalf("%s after command %d: got %v, want %v, unless it is forgotten", path, command, s, was)
		}
	}
	for path := range want {
		key, expires := Key{path: path}, false
		for above := key; !above.IsRoot(); above = above.Parent() {
			expires = expires || want[above.path].Expires
		}
		excuses := func(g changelist.Gap) bool {
			return Key{path: g.Path}.Contains(key) && (expires || g.Cause != changelist.Expiring)
		}
		if _, listed := got[path]; k.Contains(key) && !listed && !slices.ContainsFunc(gaps, excuses) {
			m.Fatalf("%s is missing after command %d, with the gaps %v", path, command, gaps)
		}
	}
}

// checkChanges walks back from the present. To undo the rows of a command must give the keys before that command.
func (m *changesModel) checkChanges(k Key) {
	rows, since := allChanges(m.T, m.store, k, changelist.Query{Limit: 1 + m.IntN(60), All: true})
	if m.calm && since != 0 {
		m.Fatalf("%s is complete only since %d", k, since)
	}
	for command := len(m.log) - 1; command > 0; command-- {
		before, after, start := m.trees[command], m.trees[command+1], m.frontiers[command-1]
		undone, complete := maps.Clone(after), start >= since
		for ; len(rows) > 0 && rows[0].Index > start; rows = rows[1:] {
			row := rows[0]
			if c := &m.log[command]; c.Op != OpAdvance {
				if complete = !row.Incomplete; row.Index != m.frontiers[command] || row.User != c.User || row.Time != c.Time || !complete && start >= since {
					m.Fatalf("%s, complete since %d: command %d has the row %+v", k, since, command, row)
				}
			}
			for _, e := range row.Edits {
				if !m.agrees(e.Old, before, e.Key) || !row.Incomplete && !m.agrees(e.New, after, e.Key) || !k.Contains(Key{path: e.Key}) {
					m.Fatalf("%s at %d: got %v to %v, want %v to %v", e.Key, row.Index, e.Old, e.New, before[e.Key], after[e.Key])
				}
				delete(undone, e.Key)
				if old, found := before[e.Key]; found { // it is e.Old, if that is known
					undone[e.Key] = old
				}
			}
			m.rows++
		}
		if complete && !maps.Equal(undone.lasting(k, before), before.lasting(k, before)) {
			m.Fatalf("%s, complete since %d: to undo %+v after index %d gives %v, want %v", k, since, m.log[command], start, undone, before)
		}
	}
}

// lasting returns the keys of t below k that have no TTL, and had none before.
func (t modelTree) lasting(k Key, before modelTree) modelTree {
	kept := modelTree{}
	for path, s := range t {
		if k.Contains(Key{path: path}) && !s.Expires && !before[path].Expires {
			kept[path] = s
		}
	}
	return kept
}

// agrees reports whether a row has the state of a key right. An expiring key may pass for none.
func (m *changesModel) agrees(got *changelist.State, tree modelTree, path string) bool {
	switch want, found := tree[path]; {
	case got == nil:
		return !found || want.Expires
	case got.Unknown:
		return !m.calm || slices.ContainsFunc(m.log, func(c Command) bool { return c.Op == OpForget && c.Key.Contains(Key{path: path}) })
	default:
		return found && *got == want && !m.forgotten[got.Value]
	}
}
