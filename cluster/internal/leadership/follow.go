package leadership

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// followPatience is how many election timeouts a learner waits for its leader's response.
const followPatience = 2

// Follow makes a learner notice that it has lost the leader of r, until ctx ends. A voter notices when it
// stands for election. A learner never does, and would name a dead leader for ever. So it tries a
// ReadIndex once per election timeout, and knows no leader while that fails.
func Follow(ctx context.Context, r *replica.Replica, members *membership.State) {
	for ctx.Err() == nil {
		changed := members.Changed()
		var again <-chan time.Time
		lost := false
		if members.IsLearner(r.Self) {
			attempt, cancel := context.WithTimeout(ctx, followPatience*r.ElectionTimeout)
			lost = r.ReadIndex(attempt) != nil
			cancel()
			if again = time.After(r.ElectionTimeout); lost {
				again = time.After(r.Tick)
			}
		}
		r.DoubtLeader(lost)
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}
