package coord

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// cursorLifetime is how long a cursor is followed before the queue is read from its start again.
	// It bounds the history that one look reads.
	cursorLifetime = time.Minute
	// maxKnownJobs is how many free jobs a cursor notes as they are added. Later ones are listed when needed.
	maxKnownJobs = 256
)

// queueCursor knows the oldest free jobs of a queue, and follows their changes. So a member's claim costs
// the same however many jobs are claimed, and its requests pick different jobs.
//
// Invariant: at index, each job up to after is claimed, or is in free or attempts. A job in free may
// be claimed or gone after all; the attempt finds out.
type queueCursor struct {
	after string
	atEnd bool      // no job follows after
	index uint64    // 0 before the first read
	due   time.Time // of the first delayed job
	born  time.Time
	fresh bool // no job was listed since it went back to the start

	// The last time that the cluster did not answer the first waiter. The slot's turn first guards it.
	outage struct {
		at  time.Time
		err error
	}

	// These change without the slot's turn busy, which a look may hold for as long as a write takes.
	mu       sync.Mutex
	free     []string        // sorted
	attempts map[string]bool // the jobs being claimed; true if the last change may have freed the job
	wake     func()          // of the first waiter
}

// update brings the cursor up to date.
func (c *queueCursor) update(ctx context.Context, q Queue) error {
	if q.inMember() && c.index != 0 && time.Since(c.born) < cursorLifetime {
		changes, index, err := q.Keys.Changes(ctx, q.Dir, c.index, maxChanges, 0)
		if err == nil && canFollow(changes) {
			return c.follow(ctx, q, changes, index)
		}
	}
	due, index, err := q.nextDue(ctx)
	if err != nil {
		return err
	}
	c.after, c.atEnd, c.index, c.due, c.born, c.fresh = "", false, index, due, time.Now(), true
	c.mu.Lock()
	defer c.mu.Unlock()
	c.free = nil
	for id := range c.attempts { // the changes that are left out may have ended its claim
		c.attempts[id] = true
	}
	return nil
}

// follow applies the changes up to index.
func (c *queueCursor) follow(ctx context.Context, q Queue, changes []Change, index uint64) error {
	jobs, claims, delayed := q.dir(jobsDir), q.dir(claimsDir), q.dir(delayedDir)
	if slices.ContainsFunc(changes, func(change Change) bool { return isIn(delayed, change.Key) }) {
		due, _, err := q.nextDue(ctx)
		if err != nil {
			return err
		}
		c.due = due
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, change := range changes {
		switch id := change.Name(); {
		case isIn(jobs, change.Key):
			if id > c.after && !change.Removed {
				if c.atEnd = c.atEnd && len(c.free) < maxKnownJobs; !c.atEnd {
					continue
				}
				c.after = id
			}
			c.note(id, !change.Removed)
		case isIn(claims, change.Key):
			c.note(id, change.Removed)
		}
	}
	c.index = index
	return nil
}

// note records whether a job may be free. The caller holds mu.
func (c *queueCursor) note(id string, free bool) {
	if _, attempted := c.attempts[id]; attempted {
		c.attempts[id] = free
	} else {
		c.setFree(id, free && id <= c.after)
	}
}

func (c *queueCursor) setFree(id string, free bool) {
	switch i, found := slices.BinarySearch(c.free, id); {
	case free && !found:
		c.free = slices.Insert(c.free, i, id)
	case !free && found:
		c.free = slices.Delete(c.free, i, i+1)
	}
}

// add notes a job that a listing has shown without a claim, unless a request is claiming it.
func (c *queueCursor) add(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, attempted := c.attempts[id]; !attempted {
		c.setFree(id, true)
	}
}

// knows reports whether the cursor has the n oldest free jobs, or all.
func (c *queueCursor) knows(n int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.atEnd || len(c.free) >= n && c.free[n-1] <= c.after
}

// begin returns up to n free jobs after skip others, or else the last ones, for an attempt to claim them. It
// returns nil if no job is free.
func (c *queueCursor) begin(skip, n int) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.free) == 0 {
		return nil
	}
	to := min(skip+n, len(c.free))
	from := max(to-n, 0)
	ids := slices.Clone(c.free[from:to])
	if c.free = slices.Delete(c.free, from, to); c.attempts == nil {
		c.attempts = make(map[string]bool)
	}
	for _, id := range ids {
		c.attempts[id] = false
	}
	return ids
}

// end ends the attempt to claim jobs. taken has those that were claimed or gone then.
func (c *queueCursor) end(ids []string, taken map[string]bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		c.setFree(id, c.attempts[id] || !taken[id])
		delete(c.attempts, id)
	}
	if len(c.free) > 0 && c.wake != nil {
		c.wake()
	}
}

// onFree has wake called when an attempt leaves a job free, which changes no key. It replaces the last such function.
func (c *queueCursor) onFree(wake func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.wake = wake; len(c.free) > 0 {
		wake()
	}
}
