package offline

import (
	"errors"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/raftlog"
)

// A majority that is set back to old disks goes on from there, and uses the same indexes and boot counts again.
// Between such directories and the others, a higher number does not mean newer data.

// findOtherPasts sets OtherPasts in all directories.
func findOtherPasts(all []*Survivor) {
	for i, a := range all {
		for _, b := range all[:i] {
			if a.open.wentOnFromCopy(b.open) || b.open.wentOnFromCopy(a.open) || a.open.contradicts(b.open) {
				a.OtherPasts, b.OtherPasts = append(a.OtherPasts, b.Dir), append(b.OtherPasts, a.Dir)
			}
		}
	}
}

// isOlderCopy reports whether other knows of a later start of m's member.
func (m *member) isOlderCopy(other *member) bool {
	r, _ := other.meta.Record(m.id.MemberID)
	return r.Boots > m.id.Boots
}

// wentOnFromCopy reports whether m is an older copy, and yet ahead of the intact directory that says so. This shows
// even if the logs were cut.
func (m *member) wentOnFromCopy(other *member) bool {
	isAhead := func(g *group) bool { return g.committed.raftIndex > other.progress(g.Shard).committed }
	return m.isOlderCopy(other) && len(other.damage.Faults) == 0 && slices.ContainsFunc(m.groups, isAhead)
}

// contradicts reports whether two directories have committed different entries at the same place.
func (m *member) contradicts(other *member) bool {
	for i := range min(len(m.groups), len(other.groups)) {
		if logsDiffer(m.groups[i].log, other.groups[i].log) {
			return true
		}
	}
	return logsDiffer(m.metaLog, other.metaLog)
}

// logsDiffer compares the committed entries that both logs have. A damaged log proves nothing.
func logsDiffer(a, b *raftlog.Log) bool {
	from, to := max(a.First, b.First), min(a.Commit, a.Last, b.Commit, b.Last)
	sumA, errA := hashEntries(a, from, to)
	sumB, errB := hashEntries(b, from, to)
	return errors.Join(errA, errB) == nil && sumA != sumB
}

func hashEntries(log *raftlog.Log, from, to uint64) (uint64, error) {
	h := fnv.New64a()
	err := log.Scan(from, to, func(index uint64, data []byte) error {
		_, err := fmt.Fprintf(h, "%d %s", index, data)
		return err
	})
	return h.Sum64(), err
}
