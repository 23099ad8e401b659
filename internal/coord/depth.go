package coord

import (
	"cmp"
	"context"
	"errors"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// ErrFull says that new jobs would make a queue deeper than the producer allows.
var ErrFull = errors.New("the queue is full")

// depthPage is how many jobs a tally counts with one read.
const depthPage = 1000

// Depths holds what a member knows of the depth of queues: the number of jobs that are ready, claimed
// or delayed. No key can hold that number, since workers of older releases would not lower it. The zero value is ready.
type Depths struct{ queues shared[depth] }

// depth is guarded by its slot's turn busy, except that a write ends without it.
type depth struct {
	tally
	adding atomic.Int64 // the jobs that are admitted and still being written
	writes sync.WaitGroup
}

// Push is Queue.Push, but returns ErrFull if the depth would exceed limit. It sees every acknowledged write, and
// its own writes that are under way, but not those of other members.
//
// It counts with q.Unchecked, so that a producer need not be able to read jobs. The caller checks that it may add them.
func (ds *Depths) Push(ctx context.Context, q Queue, limit int, delay time.Duration, values ...string) ([]string, error) {
	s := ds.queues.enter(q.Dir)
	defer ds.queues.leave(q.Dir, maxIdleQueues)
	counted := q
	counted.Keys = q.Unchecked
	if _, err := counted.Sync(ctx, q.Dir); err != nil {
		return nil, err
	}
	if !s.busy.take(ctx, Forever) {
		return nil, ctx.Err()
	}
	err := s.value.admit(ctx, counted, len(values), limit)
	s.busy.give()
	switch {
	case err == nil:
		defer s.value.writes.Done()
		defer s.value.adding.Add(-int64(len(values)))
	case errors.Is(err, ErrFull): // perhaps of the jobs that an earlier copy of the request has added
		if earlier, err := q.recall(ctx, q.Dir, q.Once); earlier == nil {
			return nil, cmp.Or(err, ErrFull)
		}
	default:
		return nil, err
	}
	return q.Push(context.WithoutCancel(ctx), delay, values...) // a cancelled write could be applied after its room is given away
}

// admit reserves room for n jobs.
func (d *depth) admit(ctx context.Context, q Queue, n, limit int) error {
	for {
		adding := int(d.adding.Load())
		switch err := d.update(ctx, q, limit); {
		case err != nil:
			return err
		case d.jobs+n > limit:
			return ErrFull
		case d.jobs+adding+n <= limit:
			d.adding.Add(int64(n))
			d.writes.Add(1)
			return nil
		}
		d.writes.Wait() // their jobs may be in both numbers
	}
}

// tally counts a queue's jobs once, and then follows their changes.
//
// Invariant: at index, jobs is the number of keys in the first dirs of depthDirs, and in the next one up to after.
type tally struct {
	jobs, dirs int
	after      string
	index      uint64
}

var depthDirs = [...]string{jobsDir, delayedDir}

// update brings the tally up to date, and counts on until it has all jobs or at least limit.
func (t *tally) update(ctx context.Context, q Queue, limit int) error {
	if !t.follow(ctx, q, math.MaxUint64) {
		*t = tally{}
	}
	followed := true
	for t.dirs < len(depthDirs) && t.jobs < limit {
		page, err := q.Get(ctx, q.dir(depthDirs[t.dirs]), Read{After: t.after, Limit: depthPage, KeysOnly: true, Stale: true})
		if err != nil {
			t.index = 0
			return err
		}
		followed = followed && (t.index == 0 || t.follow(ctx, q, page.Index))
		for _, n := range page.Children {
			if !n.Dir {
				t.jobs++
			}
		}
		if t.index, t.after = page.Index, page.After; t.after == "" {
			t.dirs++
		}
	}
	if !followed { // the count is off by what has changed during it, so it serves only this request
		t.index = 0
	}
	return nil
}

// follow applies the changes up to an index, and reports whether it could.
func (t *tally) follow(ctx context.Context, q Queue, end uint64) bool {
	for more := t.index != 0; more && t.index < end; {
		changes, index, err := q.Keys.Changes(ctx, q.Dir, t.index, maxChanges, 0)
		if err != nil {
			return false
		}
		for _, c := range changes {
			switch {
			case c.Modified > end:
			case c.Dir:
				return false
			case !t.covers(q, c.Node):
			case c.Removed:
				t.jobs--
			case c.IsNew:
				t.jobs++
			default: // a set, of a key that may have been there
				return false
			}
		}
		t.index, more = min(index, end), len(changes) == maxChanges
	}
	return t.index != 0
}

// covers reports whether a key is a job in the part that is counted.
func (t *tally) covers(q Queue, n Node) bool {
	for i, dir := range depthDirs {
		if isIn(q.dir(dir), n.Key) && !strings.HasPrefix(n.Name(), "_") {
			return i < t.dirs || i == t.dirs && n.Name() <= t.after
		}
	}
	return false
}
