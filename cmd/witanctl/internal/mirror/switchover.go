package mirror

import (
	"context"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// inOrderDigits is the length of the names that POST makes of an index.
const inOrderDigits = 20

// checkSwitch compares both sides and reports whether clients can switch. It repairs only changes
// that produce no event: refreshed TTLs, and directories created for hidden keys. Any other
// difference may be a write by a client that has already switched.
func (m *mirror) checkSwitch(ctx context.Context) error {
	source, diffs, err := m.compareSides(ctx)
	if err != nil {
		return err
	}
	diffs = slices.DeleteFunc(diffs, func(d difference) bool { return d.Kind == diffTTL && source.nodes[d.Key].expires() })
	if i := slices.IndexFunc(diffs, func(d difference) bool { return d.Kind != diffMissing || !source.nodes[d.Key].dir }); i >= 0 {
		m.warnf("Not safe to switch: %s at source index %d, such as %q (%s).",
			cli.Count(len(diffs), "difference"), source.index, m.destination.absolute(diffs[i].Key), diffs[i].Kind)
		return nil
	}
	if err := m.destination.apply(ctx, changesFor(source, diffs)); err != nil {
		return err
	}
	if err := m.copyTTLs(ctx, source, true); err != nil {
		return err
	}
	if err := m.warnOfLowerIndex(ctx, source); err != nil {
		return err
	}
	if err := m.saveState(ctx, source.index); err != nil {
		return err
	}
	m.safe = true
	return m.report("safe", "Safe to switch at source index %d, if the writers are stopped: both sides have the same %s.",
		source.index, cli.Count(m.size(source), "node"))
}

// warnOfLowerIndex warns if new in-order keys would sort before copied ones.
func (m *mirror) warnOfLowerIndex(ctx context.Context, source snapshot) error {
	index, err := m.destination.index(ctx)
	if err != nil {
		return err
	}
	for key := range source.nodes {
		name := path.Base(key)
		if number, err := strconv.ParseUint(name, 10, 64); err == nil && len(name) == inOrderDigits && number > index {
			m.warnOncef("Warning: the destination is at index %d, so new in-order keys will sort before %q; "+
				"see \"Indexes\" in docs/migrate.md.", index, m.destination.absolute(key))
		}
	}
	return nil
}

// warnOfBinaryValues warns of values that etcd may have changed while it showed them.
func (m *mirror) warnOfBinaryValues(source snapshot) {
	for key, n := range source.nodes {
		if !m.source.witan && strings.Contains(n.value, "\ufffd") {
			m.warnOncef("Warning: etcd shows bytes that are not UTF-8 as U+FFFD, and they are copied so; check %q.", m.source.absolute(key))
		}
	}
}
