package hashcheck

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/membership"
)

// Members of different releases exchange these types as JSON, so neither the tags nor the hashes may change.
type (
	// question has the states of the member that asks, by shard.
	question map[uint64]state
	// answer has the other member's hashes at those positions, as far as it knows them.
	answer map[uint64]uint64

	state struct {
		Position uint64 `json:"at"` // a raft index; in the meta group, the version of the users and roles
		Hash     uint64 `json:"hash"`
	}
)

// question leaves out a store that has applied nothing: it may still wait for the snapshot of a restored cluster.
func (c *Checker) question() question {
	q := question{}
	groups, _ := c.groups.Running()
	for _, g := range groups {
		if raftIndex, hash, _ := g.Hashes.At(math.MaxUint64); raftIndex > 0 {
			q[g.Shard] = state{raftIndex, hash}
		}
	}
	// Restored users enter the log before any member publishes itself, and need not raise the version.
	if table := c.groups.Members.State; slices.ContainsFunc(table.Members(), func(m membership.Member) bool { return m.Name != "" }) {
		q[groupid.MetaShard] = c.users.of(table.Auth())
	}
	return q
}

// compare asks all other members, and rejects this member if it is outvoted. It returns as soon as that is
// decided, so a dead minority does not delay it. It also returns at timeout, which may be nil. Later answers
// are still noted.
func (c *Checker) compare(ctx context.Context, timeout <-chan time.Time) {
	q, others := c.question(), c.groups.Members.Directory.OtherIDs()
	if len(q) == 0 || len(others) == 0 {
		return
	}
	type reply struct {
		member uint64
		answer answer
	}
	replies := make(chan reply, len(others))
	for _, member := range others {
		go func() { replies <- reply{member, c.ask(member, q)} }()
	}
	for votes := newTally(q, c.groups.Meta.Voters(), others); votes.open(); {
		select {
		case r := <-replies:
			if shard, majority := votes.add(r.member, r.answer); majority != nil {
				c.reject(c.outvoted(shard, majority))
				return
			}
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
}

// ask returns a member's answer, or nil. It ends when the transport closes, at the latest.
func (c *Checker) ask(member uint64, q question) (a answer) {
	body, err := json.Marshal(q)
	if err == nil {
		body, err = c.groups.Members.Transport.FetchHashes(member, body)
	}
	if err != nil || json.Unmarshal(body, &a) != nil {
		return nil // package healthlog reports unreachable members
	}
	for shard, own := range q {
		if hash, known := a[shard]; known {
			c.note(member, shard, own.Position, hash != own.Hash)
		}
	}
	return a
}

func (c *Checker) outvoted(shard uint64, majority []uint64) error {
	var names []string
	for _, member := range majority {
		names = append(names, c.groups.Members.Directory.NameOf(member))
	}
	slices.Sort(names)
	return fmt.Errorf("cluster: in group %s, the data of this member differs from that of a majority (%s); "+
		"keep its data directory, which may hold writes that they have lost, and see WitanDataDiffers in docs/alerts.md; to go on with their data, %s",
		c.groups.ReplicaOf(shard).Name(), strings.Join(names, ", "), datadir.RejoinAdvice)
}
