package authlease

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
)

// Each message of a ReadIndex waits for a sync of the raft log, on its way out and on its way in. If all disks are
// slow, a lease is over before its ReadIndex has ended, on the leader too. A longer lease would delay each change
// while a member is down, and members of all releases would have to agree on it.
//
// So a member whose renewals are late also asks the voters where their logs of the meta group end, which waits
// for no disk. A committed entry is in the saved logs of a majority. If no log of another majority goes beyond
// what this member has applied, then nothing else was committed when it asked. A change of the voters is such
// an entry too, and majorities before and after one change overlap.

// readMeta is a ReadIndex that records how far it has shown the log to be applied.
func (l *Lease) readMeta(ctx context.Context) error {
	before, _ := l.meta.Host.Position(l.meta.Shard)
	err := l.meta.ReadIndex(ctx)
	if err == nil {
		l.applied.Store(max(l.applied.Load(), before.Commit)) // a race can only lower it
	}
	return err
}

// pollVoters extends the lease if a majority of the voters has no entry that this member has yet to apply.
func (l *Lease) pollVoters(ctx context.Context) {
	asked, applied := time.Since(l.epoch), l.applied.Load()
	own := membership.LogEndsOf(l.meta)
	if own[l.meta.Shard] > applied || applied == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	voters, agreed := l.meta.Voters(), 0
	for _, ends := range membership.Poll(ctx, l.members, voters, membership.LogEndsSubject, own) {
		if end, ok := ends[l.meta.Shard]; ok && end <= applied {
			agreed++
		}
		if agreed > len(voters)/2 {
			l.extend(asked)
			return
		}
	}
}
