package hashcheck

import (
	"context"
	"encoding/json"
	"math"
	"time"

	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// maxCatchUp is how long an answer waits for replicas that are behind the question.
const maxCatchUp = time.Second

// Respond is peer.Info.Hashes.
func (c *Checker) Respond(ctx context.Context, member uint64, body []byte) []byte {
	var q question
	if !c.groups.Life.Reached(lifecycle.CatchingUp) || json.Unmarshal(body, &q) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxCatchUp)
	defer cancel()
	a := answer{}
	for shard, theirs := range q {
		hash, known := c.hashAt(ctx, shard, theirs)
		if !known {
			continue
		}
		a[shard] = hash
		if c.note(member, shard, theirs.Position, hash != theirs.Hash) {
			c.suspect.Wake()
		}
	}
	body, _ = json.Marshal(a) // numbers cannot fail
	return body
}

// hashAt returns this member's hash at the position of another member.
//
// That position was committed before the question came, so a ReadIndex takes this member at least as far. If
// it does not, the other member has applied what the cluster has lost, and the latest hash shows the difference.
func (c *Checker) hashAt(ctx context.Context, shard uint64, theirs state) (hash uint64, known bool) {
	if shard == groupid.MetaShard {
		table := c.groups.Members.State
		if c.users.of(table.Auth()) != theirs && !catchUp(ctx, c.groups.Meta) {
			return 0, false
		}
		own := c.users.of(table.Auth())
		return own.Hash, own.Position <= theirs.Position
	}
	g := c.groups.ByShard(shard)
	if g == nil || !c.groups.Runs(g) {
		return 0, false
	}
	if latest, _, _ := g.Hashes.At(math.MaxUint64); latest < theirs.Position && !catchUp(ctx, g.Replica) {
		return 0, false
	}
	_, hash, known = g.Hashes.At(theirs.Position)
	return hash, known
}

// catchUp does not wait for an election, which may need the member that asks.
func catchUp(ctx context.Context, r *replica.Replica) bool {
	leader, _, _ := r.Leader()
	return leader != 0 && r.ReadIndex(ctx) == nil
}
