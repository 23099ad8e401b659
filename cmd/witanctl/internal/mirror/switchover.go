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
	want := m.destination.view(source).nodes
	diffs = slices.DeleteFunc(diffs, func(d difference) bool { return d.Kind == diffTTL && want[d.Key].expires() })
	if i := slices.IndexFunc(diffs, func(d difference) bool { return d.Kind != diffMissing || !source.nodes[d.Key].dir }); i >= 0 {
		m.warnNotSafe(source.index, len(diffs), difference{diffs[i].Kind, m.destination.absolute(diffs[i].Key)})
		return nil
	}
	if err := m.destination.apply(ctx, changesFor(source, diffs)); err != nil {
		return err
	}
	if err := m.copyTTLs(ctx, source, true); err != nil {
		return err
	}
	if err := m.destination.warnOfLimits(ctx, m.job, source); err != nil {
		return err
	}
	return m.reportSafe(ctx, source.index, cli.Count(m.size(source), "node"))
}

// warnOfLimits warns if new in-order keys would sort before copied ones.
func (s *side) warnOfLimits(ctx context.Context, j *job, source snapshot) error {
	index, err := s.index(ctx)
	if err != nil {
		return err
	}
	for key := range source.nodes {
		name := path.Base(key)
		if number, err := strconv.ParseUint(name, 10, 64); err == nil && len(name) == inOrderDigits && number > index {
			j.warnOncef("Warning: the destination is at index %d, so new in-order keys will sort before %q; "+
				"see \"Indexes\" in docs/migrate.md.", index, s.absolute(key))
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
