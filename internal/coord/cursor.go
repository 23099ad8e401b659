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

// begin returns the free job after skip others, or else the last, for an attempt to claim it. It returns "" if no job is free.
func (c *queueCursor) begin(skip int) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.free) == 0 {
		return ""
	}
	id := c.free[min(skip, len(c.free)-1)]
	if c.setFree(id, false); c.attempts == nil {
		c.attempts = make(map[string]bool)
	}
	c.attempts[id] = false
	return id
}

// end ends an attempt. taken says that the job was claimed or gone then.
func (c *queueCursor) end(id string, taken bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setFree(id, c.attempts[id] || !taken)
	delete(c.attempts, id)
}

// nextLook returns when a job may become free without a change of the keys: a delayed job is
// due, or an attempt has failed.
func (c *queueCursor) nextLook() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.attempts)+len(c.free) == 0 {
		return c.due
	}
	return earliest(c.due, time.Now().Add(time.Second))
}
