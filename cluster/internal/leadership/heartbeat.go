package leadership

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/util/beat"
)

// RemindNonVoters sends a heartbeat once per interval to the non-voters of the groups that this member
// leads, until ctx ends. Dragonboat sends them none while a ReadIndex is pending, which under steady reads
// is always. A non-voter that has just started, or has lost an append, would then never catch up
// (cluster/internal/raftfilter/README.md).
func RemindNonVoters(ctx context.Context, groups func() []*replica.Replica, members *membership.State, transport *peer.Transport, interval time.Duration) {
	remind(ctx, transport, interval, func() reminders { return nonVoters(groups(), members) })
}

// RemindWhileSlow keeps a slow disk from causing elections, until ctx ends. Dragonboat's heartbeats and their responses
// wait for the disk, so two syncs can pass between them. This member therefore adds both for an election timeout after
// each slow sync. A sync that takes a whole election timeout is not excused: another member should lead then.
func RemindWhileSlow(ctx context.Context, groups func() []*replica.Replica, m *membership.Manager) {
	timeout := m.MetaGroup.ElectionTimeout
	remind(ctx, m.Transport, timeout/5, func() reminders {
		if ended, took := m.MetaGroup.Host.LastSync(); took < timeout/4 || took >= timeout || time.Since(ended) >= timeout {
			return nil
		}
		return leadersAndFollowers(groups(), m.State)
	})
}

// reminder has the terms, by shard, in which this member leads another member and in which it follows that member.
type reminder struct{ leads, follows map[uint64]uint64 }

// reminders are keyed by the other member.
type reminders map[uint64]reminder

func (all reminders) to(member uint64) reminder {
	if _, ok := all[member]; !ok {
		all[member] = reminder{map[uint64]uint64{}, map[uint64]uint64{}}
	}
	return all[member]
}

// remind sends what is due once per interval, until ctx ends. A member that is unreachable delays no other.
func remind(ctx context.Context, transport *peer.Transport, interval time.Duration, find func() reminders) {
	var senders sync.WaitGroup
	defer senders.Wait()
	queues := map[uint64]chan reminder{}
	for running := true; running; {
		var due reminders
		select {
		case <-ctx.Done():
			running = false
		case <-beat.Next(interval):
			due = find()
		}
		for member, queue := range queues {
			if _, ok := due[member]; !ok {
				close(queue)
				delete(queues, member)
			}
		}
		for member, r := range due {
			if queues[member] == nil {
				queue := make(chan reminder)
				queues[member] = queue
				senders.Go(func() { sendReminders(transport.HeartbeatsTo(member), r, queue) })
				continue
			}
			select {
			case queues[member] <- r:
			default:
			}
		}
	}
}

func sendReminders(to *peer.Heartbeats, first reminder, later <-chan reminder) {
	defer to.Close()
	for r, more := first, true; more; r, more = <-later {
		to.Send(r.leads)
		to.Respond(r.follows)
	}
}

// leadersAndFollowers returns reminders for all followers of this member, and for the leaders that it hears.
func leadersAndFollowers(groups []*replica.Replica, members *membership.State) reminders {
	due := reminders{}
	for _, r := range groups {
		leader, term, _ := r.Leader()
		for _, id := range members.Replicas(r.Entry) {
			switch {
			case id == r.Self:
			case leader == r.Self:
				due.to(id).leads[r.Shard] = term
			case leader == id && r.HearsLeader():
				due.to(id).follows[r.Shard] = term
			}
		}
	}
	return due
}

// nonVoters returns reminders for each member that has joined, in the groups that this member leads and in which that
// member does not vote.
func nonVoters(groups []*replica.Replica, members *membership.State) reminders {
	due := reminders{}
	var voters map[uint64][]uint64
	for _, r := range groups {
		leader, term, _ := r.Leader()
		if leader != r.Self {
			continue
		}
		if voters == nil {
			voters = replica.VotersByShard(r.Host)
		}
		for _, id := range members.Replicas(r.Entry) {
			if record, _ := members.Record(id); id == r.Self || record.Instance == 0 || slices.Contains(voters[r.Shard], id) {
				continue
			}
			due.to(id).leads[r.Shard] = term
		}
	}
	return due
}
