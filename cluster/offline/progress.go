package offline

import (
	"cmp"
	"slices"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
)

// A recovery keeps the tail of the survivor's log, so Survey has to compare tails. The longest is not always the
// best: that of a deposed leader has entries which a later leader has replaced.

// progress says how far a directory has got in one group. Its numbers are raft indexes of commands.
type progress struct {
	log       *raftlog.Log
	committed uint64 // the last that the member knows to be committed
	logged    uint64 // the last that it has
}

// progress returns that of a group whose tail is applied. It is empty if the member has no such group.
func (m *member) progress(shard uint64) progress {
	if shard == groupid.MetaShard {
		return progress{log: m.metaLog, committed: m.metaIndex, logged: m.loggedMetaIndex}
	}
	if g := m.group(shard); g != nil {
		return progress{log: g.log, committed: g.committed.raftIndex, logged: g.store.Applied()}
	}
	return progress{log: &raftlog.Log{}}
}

// lastTerm returns the term of the log's last entry. It is 0 if the log is damaged, or ends before a store that was
// fetched from another member.
func (p progress) lastTerm() uint64 {
	if p.log.Last < p.logged {
		return 0
	}
	return p.log.Term(p.log.Last)
}

// compare returns a positive number if p is ahead of other, and a negative one if it is behind. This is raft's rule
// for elections, whose winner has all committed entries that the loser has.
func (p progress) compare(other progress) int {
	if a, b := p.lastTerm(), other.lastTerm(); a != 0 && b != 0 && a != b {
		return cmp.Compare(a, b)
	}
	return cmp.Or(cmp.Compare(p.logged, other.logged), cmp.Compare(p.committed, other.committed))
}

// sharesTailWith reports whether a directory that is not behind p is known to have p's tail too.
func (p progress) sharesTailWith(ahead progress) bool {
	if p.logged == p.committed || p.lastTerm() == ahead.lastTerm() {
		return true
	}
	return p.log.Term(p.logged) == ahead.log.Term(p.logged)
}

// lacks reports whether other has commands that p lacks, and that may have been committed.
func (p progress) lacks(other progress) bool {
	switch {
	case p.compare(other) >= 0:
		return false
	case p.sharesTailWith(other):
		return other.logged > p.logged
	}
	return other.logged > p.committed
}

// furthest returns the directory that is furthest ahead in a group.
func furthest(all []*Survivor, shard uint64) *Survivor {
	return slices.MaxFunc(all, func(a, b *Survivor) int { return a.open.progress(shard).compare(b.open.progress(shard)) })
}

// sharedIndex returns the index or revision up to which g has the same changes as a directory that is not behind it.
func (m *member) sharedIndex(g *group, ahead *member) uint64 {
	if !m.progress(g.Shard).sharesTailWith(ahead.progress(g.Shard)) {
		return g.committed.index
	}
	index, _ := g.store.Position()
	return index
}

// firstUndecided returns the first raft index of a group that none of the directories knows to be committed.
func firstUndecided(all []*Survivor, shard uint64) uint64 {
	var committed uint64
	for _, s := range all {
		committed = max(committed, s.open.progress(shard).committed)
	}
	return committed + 1
}
