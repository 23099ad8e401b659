package coord

import (
	"context"
	"sync"
	"time"
)

// cursorLifetime is how long a cursor is followed before the queue is read from its start again.
// It bounds the history that one look reads.
const cursorLifetime = time.Minute

// queueCursor says where the free jobs of a queue begin, so that a member's claim costs the same however
// many jobs are claimed, and so that its requests pick different jobs.
//
// Invariant: at index, each job up to after is claimed, or is in attempts or again.
type queueCursor struct {
	after string
	index uint64    // 0 before the first read
	due   time.Time // of the first delayed job
	born  time.Time
	fresh bool // no job was picked since it went back to the start

	// The last time that the cluster did not answer the first waiter. The slot's turn first guards it.
	outage struct {
		at  time.Time
		err error
	}

	// These change without the slot's turn, which a look may hold for as long as a write takes.
	mu       sync.Mutex
	attempts map[string]bool // the jobs being claimed; true if one may be free again whatever the result
	again    map[string]bool // jobs that may be free
}

// update brings the cursor up to date.
func (c *queueCursor) update(ctx context.Context, q Queue) (err error) {
	if q.inMember() && c.index != 0 && time.Since(c.born) < cursorLifetime {
		changes, index, err := q.Keys.Changes(ctx, q.Dir, c.index, maxChanges, 0)
		if err == nil && len(changes) < maxChanges {
			if followed, err := c.follow(ctx, q, changes, index); followed || err != nil {
				return err
			}
		}
	}
	due, index, err := q.nextDue(ctx)
	if err != nil {
		return err
	}
	c.after, c.index, c.due, c.born, c.fresh = "", index, due, time.Now(), true
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.again)
	for id := range c.attempts { // the changes that are left out may have ended its claim
		c.attempts[id] = true
	}
	return nil
}

// follow moves the cursor back before each job that the changes may have freed. It reports false
// if a whole directory has changed.
func (c *queueCursor) follow(ctx context.Context, q Queue, changes []Change, index uint64) (bool, error) {
	delays, ok := c.note(q, changes)
	if !ok {
		return false, nil
	}
	if delays {
		due, _, err := q.nextDue(ctx)
		if err != nil {
			return false, err
		}
		c.due = due
	}
	c.index = index
	return true, nil
}

func (c *queueCursor) note(q Queue, changes []Change) (delays, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	jobs, claims, delayed := q.dir(jobsDir), q.dir(claimsDir), q.dir(delayedDir)
	for _, change := range changes {
		id, isJob := nameIn(jobs, change.Key)
		_, isClaim := nameIn(claims, change.Key)
		_, isDelayed := nameIn(delayed, change.Key)
		switch {
		case change.Dir:
			return false, false
		case isDelayed:
			delays = true
		case isJob && change.Removed:
			delete(c.again, id)
		case isJob || isClaim && change.Removed:
			c.mayBeFree(id)
		}
	}
	for id := range c.again {
		if id <= c.after {
			c.after = id[:len(id)-1] // sorts before id
		}
	}
	clear(c.again)
	return delays, true
}

// mayBeFree notes that a job has to be looked at again. The caller holds mu.
func (c *queueCursor) mayBeFree(id string) {
	if _, attempted := c.attempts[id]; attempted {
		c.attempts[id] = true
	} else if c.again == nil {
		c.again = map[string]bool{id: true}
	} else {
		c.again[id] = true
	}
}

// isTaken reports whether another request of this member is claiming a job.
func (c *queueCursor) isTaken(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, attempted := c.attempts[id]
	return attempted
}

func (c *queueCursor) begin(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.attempts == nil {
		c.attempts = make(map[string]bool)
	}
	c.attempts[id] = false
}

func (c *queueCursor) end(id string, claimed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	free := c.attempts[id] || !claimed
	if delete(c.attempts, id); free {
		c.mayBeFree(id)
	}
}

// nextLook returns when a job may become free without a change of the keys: a delayed job is
// due, or an attempt has failed.
func (c *queueCursor) nextLook() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.attempts)+len(c.again) == 0 {
		return c.due
	}
	return earliest(c.due, time.Now().Add(time.Second))
}
