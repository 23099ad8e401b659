package mirror

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// options are the flags that say what to do.
type options struct {
	follow, verifyOnly, overwrite bool
	stateFile, stateKey           string
	migrate                       bool          // report when clients can switch
	untilQuiet                    time.Duration // 0 follows until a signal comes
}

// mirror is one copy. Only the goroutine that runs it changes its fields.
type mirror struct {
	options
	app                 *cli.App
	progress            *cli.Progress
	source, destination side

	state    state
	started  bool // this copy has written to the destination, now or in an earlier run
	expiring map[string]*expiring
	applied  int  // events, for the progress line
	safe     bool // the switch was reported safe, and the source has not changed since
	warned   map[string]bool
}

// copiesHidden reports whether hidden keys are copied. etcd cannot list them.
func (m *mirror) copiesHidden() bool { return m.source.witan && m.destination.witan }

func (m *mirror) run(ctx context.Context) error {
	defer m.progress.Clear()
	if err := errors.Join(m.source.probe(ctx), m.destination.probe(ctx)); err != nil {
		return err
	}
	from, to := &m.source, &m.destination
	if from.clusterID == to.clusterID && from.witan == to.witan && (treefile.Within(to.prefix, from.prefix) || treefile.Within(from.prefix, to.prefix)) {
		return fmt.Errorf("source and destination overlap in cluster %s; check --from, --to and --to-prefix "+
			"(two clusters get different ids by --initial-cluster-token)", from.clusterID)
	}
	if !m.copiesHidden() {
		m.warnf("Note: etcd does not list hidden keys (names that begin with _); give each as the PREFIX of another run.")
	}
	if m.verifyOnly {
		return m.verify(ctx)
	}
	if err := m.loadState(ctx); err != nil {
		return err
	}
	if m.follow {
		return m.keepFollowing(ctx)
	}
	return m.copyOnce(ctx)
}

func (m *mirror) copyOnce(ctx context.Context) error {
	if err := m.checkState(ctx); err != nil {
		return err
	}
	source, diffs, err := m.compareSides(ctx)
	if err != nil {
		return err
	}
	if err := m.copyDifferences(ctx, source, diffs); err != nil || !m.migrate {
		return err
	}
	if err := m.checkSwitch(ctx); err != nil || m.safe {
		return err
	}
	return errors.New("the keys changed during the copy; stop the writers, or use --follow")
}

// copyDifferences makes the destination equal to a snapshot of the source.
func (m *mirror) copyDifferences(ctx context.Context, source snapshot, diffs []difference) error {
	if err := m.checkFirstCopy(source, diffs); err != nil {
		return err
	}
	changes, done := changesFor(source, diffs), 0
	if err := m.destination.checkSizes(ctx, changes); err != nil {
		return err
	}
	if err := m.saveState(ctx, 0); err != nil {
		return err
	}
	m.warnOfBinaryValues(source)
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
	return m.report("copied", "Copied source index %d: %s, %s.", source.index, cli.Count(m.size(source), "node"), cli.Count(len(changes), "write"))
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
		return fmt.Errorf("the destination has data that would be changed or removed, such as %q; "+
			"--verify lists it, --overwrite allows it", m.destination.absolute(diffs[i].Key))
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

// report prints a step of the copy to standard output.
func (m *mirror) report(status, format string, args ...any) error {
	m.progress.Clear()
	return m.app.Result(map[string]any{"status": status, "index": m.state.Index}, format, args...)
}

func (m *mirror) warnf(format string, args ...any) {
	m.progress.Clear()
	m.app.Warnf(format, args...)
}

// warnOncef prints only the first warning of each format.
func (m *mirror) warnOncef(format string, args ...any) {
	if !m.warned[format] {
		m.warned[format] = true
		m.warnf(format, args...)
	}
}
