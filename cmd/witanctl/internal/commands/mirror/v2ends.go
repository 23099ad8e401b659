package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
)

// v2ends copy from v2. They hold both sides in memory, because etcd lists a tree only as a whole.
type v2ends struct {
	*copier
	source      *v2side
	destination treeTarget
	expiring    map[string]*expiring
	// uncertain is how many of the next changes may have been written already:
	// the state is saved after each batch.
	uncertain int
	written   time.Time // when the destination last took a write
}

// treeTarget is where a tree is copied to: another tree, or v3's keys.
type treeTarget interface {
	target
	connect(ctx context.Context, app *cli.App, c cli.Connection) error
	probe(ctx context.Context) error
	close()
	// takesHidden reports whether hidden keys can be listed, and so compared.
	takesHidden() bool
	// walk visits all nodes, and returns the index at which it saw them.
	walk(ctx context.Context, hidden bool, visit func(*node)) (uint64, error)
	// walkBelow is walk for a directory and all below it.
	walkBelow(ctx context.Context, dir string, hidden bool, visit func(*node)) (uint64, error)
	// lookUp returns nil for a missing node.
	lookUp(ctx context.Context, key string) (*node, error)
	// view returns the source as walk would show it after a copy.
	view(source tree) tree
	// prepare is called with all changes of a merge, before the first is applied.
	prepare(ctx context.Context, source tree, changes []change) error
	// wake fails, or moves to another member, if the one in use has frozen.
	wake(ctx context.Context) error
	apply(ctx context.Context, changes []change) error
	// refresh gives a node the TTL of n and keeps its value. It reports whether the node exists.
	refresh(ctx context.Context, key string, n *node) (bool, error)
	// warnOfLimits warns of what will be different for clients after a switch.
	warnOfLimits(ctx context.Context, c *copier, source tree) error
}

// tree is the nodes of one side by their keys.
type tree map[string]*node

func (t tree) sorted() listing {
	nodes := slices.SortedFunc(maps.Values(t), func(a, b *node) int { return cmp.Compare(a.key, b.key) })
	return func(yield func(*node, error) bool) {
		for _, n := range nodes {
			if !yield(n, nil) {
				return
			}
		}
	}
}

// connectAndRun connects to both sides and copies.
func (m *v2ends) connectAndRun(ctx context.Context, from, to cli.Connection) error {
	if err := m.source.connect(ctx, m.app, from); err != nil {
		return err
	}
	if err := m.destination.connect(ctx, m.app, to); err != nil {
		return err
	}
	defer m.destination.close()
	if err := errors.Join(m.source.probe(ctx), m.destination.probe(ctx)); err != nil {
		return err
	}
	if other, isV2 := m.destination.(*v2side); isV2 && other.clusterID == m.source.clusterID && other.witan == m.source.witan &&
		(treefile.Within(other.prefix, m.source.prefix) || treefile.Within(m.source.prefix, other.prefix)) {
		return fmt.Errorf("source and destination overlap in cluster %s; check --from, --to and --to-prefix "+
			"(two clusters get different ids by --initial-cluster-token)", other.clusterID)
	}
	if !m.copiesHidden() && !m.migrate { // whose verdict says it
		m.warnf("Note: etcd does not list hidden keys (names that begin with _); give each as the PREFIX of another run.")
	}
	m.stats = m.source.client
	return m.run(ctx, m.source, m.destination, m)
}

// copiesHidden reports whether hidden keys are copied. etcd cannot list them.
func (m *v2ends) copiesHidden() bool { return m.source.witan && m.destination.takesHidden() }

// list reads all that a side has of the copy.
func (m *v2ends) list(ctx context.Context, side treeTarget, name string) (tree, uint64, error) {
	nodes := tree{}
	index, err := side.walk(ctx, m.copiesHidden(), func(n *node) {
		if !m.isStateKey(n.key) {
			if dir := nodes[path.Dir(n.key)]; dir != nil {
				dir.parent = true
			}
			nodes[n.key] = n
		}
		m.progress.Updatef("reading the %s: %d nodes", name, len(nodes))
	})
	return nodes, index, err
}

// read reads both sides, the source last: its index is the newer fact.
func (m *v2ends) read(ctx context.Context, at uint64) (snapshot, error) {
	destination, _, err := m.list(ctx, m.destination, "destination")
	if err != nil {
		return snapshot{}, err
	}
	side := *m.source
	side.at = at
	source, index, err := m.list(ctx, &side, "source")
	return snapshot{index, m.destination.view(source).sorted(), destination.sorted(), source}, err
}

func (m *v2ends) lookUpSource(ctx context.Context, key string, at uint64) (*node, error) {
	if at > 0 && m.founding == "" { // such a source may ignore atIndex
		return nil, client.ErrHistoryCleared
	}
	side := *m.source
	side.at = at
	return side.lookUp(ctx, key)
}

func (m *v2ends) checkSource(_ context.Context, s snapshot) error {
	if len(s.tree) == 0 {
		return fmt.Errorf("the source has no %q; check PREFIX and --from", m.source.prefix)
	}
	return nil
}

func (m *v2ends) write(ctx context.Context, s snapshot) (size, writes int, _ error) {
	var changes []change
	size, _ = s.merge(func(p pair) error { // listings in memory do not fail
		changes = append(changes, p.changes...)
		return nil
	})
	if err := m.destination.prepare(ctx, s.tree, changes); err != nil {
		return 0, 0, err
	}
	if err := m.saveState(ctx, 0); err != nil {
		return 0, 0, err
	}
	for key, n := range s.tree {
		m.noteNumbered(key)
		m.fingerprint.add(key, n.modified, n)
		if !m.source.witan && strings.Contains(n.value, "\ufffd") {
			m.warnOncef("Warning: etcd shows bytes that are not UTF-8 as U+FFFD, and they are copied so; check %q.", m.source.absolute(key))
		}
	}
	if size == 0 {
		m.warnOncef("Note: the source has no v2 keys; --api 3 copies those of v3.")
	}
	for batch := range slices.Chunk(changes, batchChanges) {
		if err := m.destination.apply(ctx, batch); err != nil {
			return 0, 0, err
		}
		writes += len(batch)
		m.progress.Updatef("copying: %d of %d", writes, len(changes))
	}
	return size, writes, nil
}

func (m *v2ends) copyTTLs(ctx context.Context, s snapshot) error {
	err := m.trackTTLs(ctx, s.tree, true)
	m.uncertain, m.written = 0, time.Now()
	return err
}

func (*v2ends) leaseDifferences(context.Context) ([]difference, error) { return nil, nil }

func (m *v2ends) settle(ctx context.Context, result comparison) (bool, error) {
	if err := m.destination.apply(ctx, result.directories); err != nil {
		return false, err
	}
	if err := m.trackTTLs(ctx, result.tree, true); err != nil {
		return false, err
	}
	return true, m.destination.warnOfLimits(ctx, m.copier, result.tree)
}

func (*v2ends) content(size int) string { return cli.Count(size, "node") }
