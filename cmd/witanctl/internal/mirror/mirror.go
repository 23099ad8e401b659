package mirror

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// mirror is a copy of v2's keys. Only the goroutine that runs it changes its fields.
type mirror struct {
	*job
	source      *side
	destination destination
	expiring    map[string]*expiring
}

// destination is where a tree is copied to: another tree, or v3's keys. Keys are relative, as in side.
type destination interface {
	target
	walker
	absolute(key string) string
	// takesHidden reports whether hidden keys can be listed, and so compared.
	takesHidden() bool
	// view returns the source as walk would show it after a copy.
	view(source snapshot) snapshot
	// plan returns the changes that remove the differences.
	plan(ctx context.Context, source snapshot, diffs []difference) ([]change, error)
	// wake fails, or moves to another member, if the one in use has frozen.
	wake(ctx context.Context) error
	apply(ctx context.Context, changes []change) error
	// has reports whether the value that a change writes is there already.
	has(ctx context.Context, c change) (bool, error)
	// refresh gives a node the TTL of n and keeps its value. It reports whether the node exists.
	refresh(ctx context.Context, key string, n *node) (bool, error)
	// warnOfLimits warns of what will be different for clients after a switch.
	warnOfLimits(ctx context.Context, j *job, source snapshot) error
}

// copiesHidden reports whether hidden keys are copied. etcd cannot list them.
func (m *mirror) copiesHidden() bool { return m.source.witan && m.destination.takesHidden() }

// isStateKey reports whether a relative key holds the state, and so is not part of the copy.
func (m *mirror) isStateKey(key string) bool {
	return m.stateKey != "" && m.destination.absolute(key) == m.stateKey
}

// copyTree copies from the v2 API of a source.
func copyTree(ctx context.Context, j *job, from *side, to destination) error {
	m := &mirror{job: j, source: from, destination: to}
	if !m.copiesHidden() {
		m.warnf("Note: etcd does not list hidden keys (names that begin with _); give each as the PREFIX of another run.")
	}
	j.from, j.to = from, to
	return j.run(ctx, m)
}

func (m *mirror) copyAll(ctx context.Context) error {
	source, diffs, err := m.compareSides(ctx)
	if err != nil {
		return err
	}
	return m.copyDifferences(ctx, source, diffs)
}

// copyDifferences makes the destination equal to a snapshot of the source.
func (m *mirror) copyDifferences(ctx context.Context, source snapshot, diffs []difference) error {
	if err := m.checkFirstCopy(source, diffs); err != nil {
		return err
	}
	changes, err := m.destination.plan(ctx, source, diffs)
	if err != nil {
		return err
	}
	if err := m.saveState(ctx, 0); err != nil {
		return err
	}
	m.warnOfBinaryValues(source)
	if m.size(source) == 0 {
		m.warnOncef("Note: the source has no v2 keys; --api 3 copies those of v3.")
	}
	done := 0
	for batch := range slices.Chunk(changes, batchChanges) {
		if err := m.destination.apply(ctx, batch); err != nil {
			return err
		}
		done += len(batch)
		m.progress.Updatef("copying: %d of %d", done, len(changes))
	}
	index, err := m.destination.index(ctx)
	if err != nil {
		return err
	}
	m.state.DestinationIndex = index
	if err := errors.Join(m.copyTTLs(ctx, source, true), m.saveState(ctx, source.index)); err != nil {
		return err
	}
	return m.reportCopied(cli.Count(m.size(source), "node"), len(changes))
}

// checkFirstCopy keeps a mistyped command line from destroying data.
func (m *mirror) checkFirstCopy(source snapshot, diffs []difference) error {
	if m.started {
		return nil
	}
	if len(source.nodes) == 0 {
		return fmt.Errorf("the source has no %q; check PREFIX and --from", m.source.prefix)
	}
	if i := slices.IndexFunc(diffs, func(d difference) bool { return d.Kind != diffMissing }); i >= 0 && !m.overwrite {
		return wouldOverwrite(m.destination.absolute(diffs[i].Key))
	}
	return nil
}

// changesFor returns the changes that remove the differences.
func changesFor(source snapshot, diffs []difference) (changes []change) {
	removed, parents := map[string]bool{}, map[string]bool{}
	for _, d := range diffs {
		if d.Kind == diffMissing && d.Key != "/" {
			parents[path.Dir(d.Key)] = true
		}
	}
	for _, d := range diffs {
		if d.Kind == diffExtra || d.Kind == diffType {
			if !removed[path.Dir(d.Key)] {
				changes = append(changes, change{key: d.Key})
			}
			removed[d.Key] = true
		}
		if d.Kind != diffExtra {
			n := source.nodes[d.Key]
			changes = append(changes, change{key: d.Key, node: n, implied: d.Kind == diffMissing && parents[d.Key] && !n.expires()})
		}
	}
	return changes
}
