package leadership

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/beat"
)

// RemindNonVoters sends a heartbeat once per interval to the non-voters of the groups that this member
// leads, until ctx ends. Dragonboat sends them none while a ReadIndex is pending, which under steady reads
// is always. A non-voter that has just started, or has lost an append, would then never catch up
// (cluster/internal/raftfilter/README.md).
func RemindNonVoters(ctx context.Context, groups func() []*replica.Replica, members *membership.State, transport *peer.Transport, interval time.Duration) {
	senders := map[uint64]*peer.Heartbeats{}
	defer func() {
		for _, s := range senders {
			s.Close()
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(interval):
		}
		due := nonVoters(groups(), members)
		for member, s := range senders {
			if due[member] == nil {
				s.Close()
				delete(senders, member)
			}
		}
		var wg sync.WaitGroup
		for member, terms := range due {
			if senders[member] == nil {
				senders[member] = transport.HeartbeatsTo(member)
			}
			s := senders[member]
			wg.Go(func() { s.Send(terms) })
		}
		wg.Wait()
	}
}

// nonVoters returns, for each member that has joined, the groups that this one leads and in which that
// member does not vote: their terms by shard.
func nonVoters(groups []*replica.Replica, members *membership.State) map[uint64]map[uint64]uint64 {
	due := map[uint64]map[uint64]uint64{}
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
			if due[id] == nil {
				due[id] = map[uint64]uint64{}
			}
			due[id][r.Shard] = term
		}
	}
	return due
}
