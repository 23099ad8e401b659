package leadership

import (
	"context"
	"time"

	"github.com/witan-kv/witan/cluster/internal/membership"
	"github.com/witan-kv/witan/cluster/internal/replica"
)

// followPatience is how many election timeouts a learner waits for the response of a leader that it does not hear.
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
			lost = !reachesLeader(ctx, r)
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

// reachesLeader tries a ReadIndex. A leader whose heartbeats arrive gets the whole request timeout, because its disks may be slow.
func reachesLeader(ctx context.Context, r *replica.Replica) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	read := make(chan error, 1)
	go func() { read <- r.ReadIndex(ctx) }()
	for patience := followPatience * r.ElectionTimeout; ; patience = r.Tick {
		select {
		case err := <-read:
			return err == nil
		case <-time.After(patience):
			if !r.HearsLeader() {
				cancel()
			}
		}
	}
}
