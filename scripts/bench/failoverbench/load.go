package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// load is the running probes of one trial.
type load struct {
	session
	successes map[*probe]*timeline

	cancel  context.CancelFunc
	running sync.WaitGroup
}

// startLoad starts the probes of a scenario. The caller must call stop.
func startLoad(ctx context.Context, s *scenario, kind procs.Kind, through *client) (*load, error) {
	ctx, cancel := context.WithCancel(ctx)
	l := &load{
		session:   session{client: through, v2: newLedger(), v3: newLedger()},
		successes: map[*probe]*timeline{},
		cancel:    cancel,
	}
	for _, r := range s.rows {
		p := r.probe.on(kind)
		if l.successes[p] != nil {
			continue
		}
		send, err := p.prepare(ctx, &l.session)
		if err != nil {
			l.stop()
			return nil, fmt.Errorf("%s: %w", p.label, err)
		}
		successes := new(timeline)
		l.successes[p] = successes
		l.running.Go(func() { p.run(ctx, send, successes) })
	}
	return l, nil
}

// stop returns when no request is pending. It may be called more than once.
func (l *load) stop() {
	l.cancel()
	l.running.Wait()
}

// awaitSuccess waits until every probe has succeeded once more, which ends any gap that is open now.
func (l *load) awaitSuccess(ctx context.Context) error {
	now := time.Now()
	for p, successes := range l.successes {
		if err := retry(ctx, func(context.Context) error { return successes.succeededAfter(now) }); err != nil {
			return fmt.Errorf("%s: %w", p.label, err)
		}
	}
	return nil
}

// sustain waits until all probes succeed, lets them run for d, and then waits until no gap is open.
func (l *load) sustain(ctx context.Context, d time.Duration) error {
	if err := l.awaitSuccess(ctx); err != nil {
		return err
	}
	if err := pause(ctx, d); err != nil {
		return err
	}
	return l.awaitSuccess(ctx)
}

// verify fails unless a member has every acknowledged write, and returns their number.
func (l *load) verify(ctx context.Context, at *client) (int, error) {
	v2Writes, err := l.v2.verify(ctx, v2Store{at})
	if err != nil {
		return 0, fmt.Errorf("v2: %w", err)
	}
	v3Writes, err := l.v3.verify(ctx, v3Store{at})
	if err != nil {
		return 0, fmt.Errorf("v3: %w", err)
	}
	return v2Writes + v3Writes, nil
}
