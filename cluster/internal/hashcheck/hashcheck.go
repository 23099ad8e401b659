// Package hashcheck finds members whose data differs although they follow the same log. Raft cannot notice
// that; it happens if a majority was set back to old disks, or through a bug.
//
// A member sends the others its position and hash in each group, and they respond with their hashes at that
// position. Both sides report a difference. A member stops only by its own finding, when a majority of the
// voters agrees on another hash. Silence proves nothing, so a peer that is down, runs an earlier release or has
// forgotten the position raises no alarm.
package hashcheck

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/cluster/internal/groupset"
	"github.com/witan-kv/witan/cluster/internal/lifecycle"
	"github.com/witan-kv/witan/internal/util/beat"
	"github.com/witan-kv/witan/internal/util/wakeup"
)

const (
	defaultInterval = time.Minute
	// minInterval is also the interval during the start. A member that differs may never catch up.
	minInterval = time.Second

	// The longest waits of a start, before raft gets messages and before clients are served. The comparison goes
	// on afterwards. maxHold is below the time after which a peer gives up a silent connection.
	maxHold, maxStartWait = time.Second, 2 * time.Second

	replayPoll = 5 * time.Millisecond
)

// Config says when a member asks the others. It always responds to them. The zero value is the default.
type Config struct {
	Interval  time.Duration // 0 means a minute, and a negative value never
	SkipStart bool
}

// Checker compares one member with the others. It is safe for concurrent use.
type Checker struct {
	cfg    Config
	groups *groupset.Set
	reject func(error)

	released chan struct{} // see AwaitRelease
	suspect  wakeup.Signal // another member has shown a new difference
	users    usersHash

	mu        sync.Mutex
	differing map[difference]uint64 // the position at which it was found
}

// difference names a group in which another member's data is not this member's.
type difference struct{ member, shard uint64 }

// New returns a Checker that calls reject if this member differs from a majority.
func New(c Config, groups *groupset.Set, reject func(error)) *Checker {
	return &Checker{
		cfg: c, groups: groups, reject: reject,
		released: make(chan struct{}), suspect: wakeup.New(), differing: map[difference]uint64{},
	}
}

// AwaitRelease waits for the first comparison, and reports whether the member may take raft messages and give
// its stores away. So a member that returns with other data neither overwrites it nor wins an election.
func (c *Checker) AwaitRelease() bool {
	select {
	case <-c.released: // also while the member closes
		return c.groups.Dir.Rejection() == nil
	default:
	}
	select {
	case <-c.released:
		return c.groups.Dir.Rejection() == nil
	case <-c.groups.Life.Stopped():
		return false
	}
}

// Run compares until ctx ends. The replicas must have started.
func (c *Checker) Run(ctx context.Context) {
	if !c.cfg.SkipStart && c.groups.Members.Directory.Published() {
		c.compareReplayed(ctx)
	}
	close(c.released)
	if c.cfg.Interval < 0 {
		c.groups.Log.Info().Msg("this member does not compare its data with the others periodically, because --corrupt-check-time is 0")
	}
	for {
		interval := max(cmp.Or(c.cfg.Interval, defaultInterval), minInterval)
		if !c.cfg.SkipStart && !c.groups.Life.Reached(lifecycle.Serving) {
			interval = minInterval
		} else if c.cfg.Interval < 0 {
			return
		}
		select {
		case <-beat.Next(interval):
		case <-c.suspect:
		case <-ctx.Done():
			return
		}
		if c.groups.Replayed() { // until then the voters are those of the past
			c.compare(ctx, nil)
		}
	}
}

// compareReplayed compares the data with which the member has returned.
func (c *Checker) compareReplayed(ctx context.Context) {
	timeout := time.After(maxHold)
	for !c.groups.Replayed() {
		select {
		case <-time.After(replayPoll):
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
	c.compare(ctx, timeout)
}

// CompareCaughtUp is the last comparison before the member serves.
func (c *Checker) CompareCaughtUp(ctx context.Context) {
	if !c.cfg.SkipStart {
		c.compare(ctx, time.After(maxStartWait))
	}
}

// Differs reports whether the last comparison with a member has found a difference in any group.
func (c *Checker) Differs(member uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for d := range c.differing {
		if d.member == member {
			return true
		}
	}
	return false
}

// note records the outcome of one comparison, and reports whether it is a new difference.
func (c *Checker) note(member, shard, position uint64, differs bool) (isNew bool) {
	c.mu.Lock()
	d := difference{member, shard}
	since, differed := c.differing[d]
	if differs = differs || position < since; !differs { // a common past does not end a difference
		delete(c.differing, d)
	} else if !differed {
		c.differing[d] = position
	}
	c.mu.Unlock()
	if differs == differed {
		return false
	}
	log := c.groups.Log.With().Str("name", c.groups.Members.Directory.NameOf(member)).
		Any("group", c.groups.ReplicaOf(shard).Label()).Uint64("position", position).Logger()
	if differs {
		log.Error().Str("help", "keep the data of both, and see WitanDataDiffers in docs/alerts.md").Msg("another member holds different data")
	} else {
		log.Info().Msg("another member holds the same data again")
	}
	return differs
}
