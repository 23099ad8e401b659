package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/coord"
)

// crowd is many connections that wait for one lock or one queue. Whoever has had its turn waits again,
// so their number stays the same. One goroutine uses it.
type crowd struct {
	all     clients
	route   string // of the POST that waits
	query   string
	value   string
	answers chan answer // has room for one from each connection
	readers sync.WaitGroup

	// handOver lets one waiter have its turn, and returns when that was answered.
	handOver func(context.Context) (time.Time, error)
}

// answer is the response to a waiter.
type answer struct {
	to  *client
	id  string
	at  time.Time
	err error
}

// joining makes all but the first of a crowd's connections wait, and sets handOver.
type joining func(ctx context.Context, w *crowd) error

// gather returns a preparation that gives the target a crowd, unless it has one. ttl is part of a query.
func gather(join joining, ttl string) preparation {
	return func(ctx context.Context, t *target, p parameters) error {
		if t.crowd != nil {
			return nil
		}
		all, err := dialAll(ctx, t.addrs(), 1+p.watchers)
		if err != nil {
			return err
		}
		t.crowd = &crowd{all: all, query: waitQuery + ttl, value: randomValue(p.valueSize), answers: make(chan answer, len(all))}
		return join(ctx, t.crowd)
	}
}

// joinLock gives the lock to the first connection. In a hand-over the holder releases it and waits again.
func joinLock(ctx context.Context, w *crowd) (err error) {
	w.route = lockRoute
	holder := answer{to: w.all[0]}
	if holder.id, err = holder.to.post(lockRoute+waitQuery+longTTL, w.value); err != nil {
		return err
	}
	w.handOver = func(ctx context.Context) (_ time.Time, err error) {
		if err = w.again(holder); err == nil {
			holder, err = w.next(ctx)
		}
		return holder.at, err
	}
	if err := w.wait(w.all[1:]...); err != nil {
		return err
	}
	return w.awaitLine(ctx)
}

// awaitLine returns when the server counts all waiters of the lock.
func (w *crowd) awaitLine(ctx context.Context) error {
	c := w.all[0]
	for {
		body, err := c.call(c.request("GET "+lockRoute+"?limit=1", ""))
		if err != nil {
			return err
		}
		var lock struct{ WaiterCount int }
		if err := errors.Join(json.Unmarshal(body, &lock), w.unanswered()); err != nil || lock.WaiterCount == len(w.all)-1 {
			return err
		}
		if err := pause(ctx, quietTime); err != nil {
			return err
		}
	}
}

// joinQueue makes the first connection the producer. In a hand-over it adds a job, and the worker that
// gets the job finishes it and waits again.
func joinQueue(_ context.Context, w *crowd) error {
	job := w.value
	w.route, w.value = claimRoute, ""
	w.handOver = func(ctx context.Context) (time.Time, error) {
		if _, err := w.all[0].post(jobsRoute, job); err != nil {
			return time.Time{}, err
		}
		worker, err := w.next(ctx)
		if err != nil {
			return time.Time{}, err
		}
		return worker.at, w.again(worker)
	}
	return w.wait(w.all[1:]...)
}

// wait sends the request that waits on each connection. The responses go to w.answers.
func (w *crowd) wait(cs ...*client) error {
	for _, c := range cs {
		if err := c.conn.SetDeadline(time.Time{}); err != nil {
			return err
		}
		r := c.request("POST "+w.route+w.query, w.value)
		if _, err := c.conn.Write(r.bytes); err != nil {
			return err
		}
		w.readers.Go(func() {
			body, err := c.receive(r)
			a := answer{to: c, at: time.Now(), err: err}
			if err == nil {
				a.id, a.err = idIn(body)
			}
			w.answers <- a
		})
	}
	return nil
}

// again ends the turn of a connection, and makes it wait.
func (w *crowd) again(a answer) error {
	if err := a.to.end(w.route, a.id); err != nil {
		return err
	}
	return w.wait(a.to)
}

// next returns the next answer.
func (w *crowd) next(ctx context.Context) (answer, error) {
	select {
	case a := <-w.answers:
		return a, a.err
	case <-ctx.Done():
		return answer{}, context.Cause(ctx)
	case <-time.After(requestTimeout):
		return answer{}, errors.New("no waiter was answered")
	}
}

// unanswered returns an error if there are more answers than hand-overs.
func (w *crowd) unanswered() error {
	n := len(w.answers)
	if n == 0 {
		return nil
	}
	return errors.Join(fmt.Errorf("%s answered out of turn", counted(n, "waiter")), (<-w.answers).err)
}

// run hands over until the given time, at least once. Latency counts from sending the release or the job.
func (w *crowd) run(ctx context.Context, until time.Time) (*histogram, error) {
	latency := newHistogram()
	for latency.TotalCount() == 0 || time.Now().Before(until) {
		sent := time.Now()
		answered, err := w.handOver(ctx)
		if err != nil {
			return nil, err
		}
		latency.add(answered.Sub(sent))
	}
	return latency, nil
}

// dismiss closes the connections of the target's crowd, if it has one.
func (t *target) dismiss() {
	if t.crowd != nil {
		t.crowd.all.close()
		t.crowd.readers.Wait()
		t.crowd = nil
	}
}

// measureAnswers counts the waiters that one hand-over answers within the length of a round.
func measureAnswers(ctx context.Context, t *target, u turn) (sample, error) {
	earlier := len(t.crowd.answers)
	if _, err := t.crowd.handOver(ctx); err != nil {
		return sample{}, err
	}
	err := pause(ctx, u.duration)
	return sample{Cost: float64(1 + len(t.crowd.answers) - earlier)}, err // handOver has taken one
}

// measureHandOver measures one hand-over after the other. It fails unless each answers exactly one waiter.
func measureHandOver(ctx context.Context, t *target, u turn) (sample, error) {
	s, err := t.measure(ctx, u, t.crowd.run)
	return s, errors.Join(err, t.crowd.unanswered())
}

// measureIdleCrowd measures the share of a core that waiters take. The renewals of a lock's waiters come
// in bursts, so it measures for one interval between renewals, unless the rounds are very short.
func measureIdleCrowd(ctx context.Context, t *target, u turn) (sample, error) {
	u.duration = min(coord.DefaultTTL/2, 10*u.duration)
	s, err := measureIdleCPU(ctx, t, u)
	return s, errors.Join(err, t.crowd.unanswered())
}

// measureCrowdMemory returns the measurement of the memory for each waiter, in bytes. Each round has a
// new server, because a server keeps memory that it has once used.
func measureCrowdMemory(join joining) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		if u.round > 0 {
			err := errors.Join(t.Kill(), t.Members[0].Wipe())
			if t.dismiss(); err != nil {
				return sample{}, err
			}
			if err := t.start(ctx); err != nil {
				return sample{}, err
			}
		}
		before, err := measureMemory(ctx, t, u)
		if err != nil {
			return sample{}, err
		}
		if err := errors.Join(gather(join, longTTL)(ctx, t, u.parameters), t.settle(ctx)); err != nil {
			return sample{}, err
		}
		after, err := measureMemory(ctx, t, u)
		return sample{Cost: (after.Cost - before.Cost) / float64(u.watchers)}, errors.Join(err, t.crowd.unanswered())
	}
}
