package v3api

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	// checkInterval is how often the open calls are checked, while there are any.
	checkInterval = 100 * time.Millisecond

	// leaderlessElections is for how many election time-outs a call with hasleader outlives its leader, as in etcd.
	leaderlessElections = 3
)

// openCalls are the streams and the calls that wait without a bound. It ends them when v2's auth is enabled,
// and those with hasleader when the leader stays away.
type openCalls struct {
	services *Services

	mu       sync.Mutex
	calls    map[*openCall]struct{}
	checking bool      // check is scheduled
	since    time.Time // from when there has been no leader, or zero
}

// openCall is one of openCalls.
type openCall struct {
	ctx         context.Context
	cancel      context.CancelCauseFunc
	needsLeader bool
}

// endedError is the cause with which an openCall was ended.
type endedError struct{ error }

func (e endedError) Unwrap() error { return e.error }

// end cancels the call with a status, and returns that.
func (c *openCall) end(err error) error {
	c.cancel(endedError{err})
	return err
}

// outcome returns the status with which the call was ended, or else err.
func (c *openCall) outcome(err error) error {
	if ended, ok := errors.AsType[endedError](context.Cause(c.ctx)); ok {
		return ended.error
	}
	return err
}

func (o *openCalls) add(ctx context.Context, needsLeader bool) *openCall {
	c := &openCall{needsLeader: needsLeader}
	c.ctx, c.cancel = context.WithCancelCause(ctx)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.calls == nil {
		o.calls = map[*openCall]struct{}{}
	}
	o.calls[c] = struct{}{}
	if !o.checking {
		o.checking, o.since = true, time.Time{}
		time.AfterFunc(checkInterval, o.check)
	}
	return c
}

func (o *openCalls) remove(c *openCall) {
	c.cancel(nil)
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.calls, c)
}

func (o *openCalls) check() {
	s := o.services
	locked, leaderless := s.locked(), s.leaderless()
	o.mu.Lock()
	defer o.mu.Unlock()
	if !leaderless {
		o.since = time.Time{}
	} else if o.since.IsZero() {
		o.since = time.Now()
	}
	if lost := leaderless && time.Since(o.since) >= leaderlessElections*s.config.ElectionTimeout; locked || lost {
		for c := range o.calls {
			if locked {
				_ = c.end(errAuthEnabled)
			} else if c.needsLeader {
				_ = c.end(rpctypes.ErrGRPCNoLeader)
			}
		}
	}
	if o.checking = len(o.calls) > 0; o.checking {
		time.AfterFunc(checkInterval, o.check)
	}
}
