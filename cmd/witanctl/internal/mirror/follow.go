package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

const (
	tick       = 100 * time.Millisecond
	retryPause = time.Second // the least time between two attempts

	// defaultQuiet is how long the source must be without a change before migrate
	// compares both sides.
	defaultQuiet = 2 * time.Second
	// checkPause is how many times the length of such a comparison passes before
	// the next, so that listings do not keep the source busy.
	checkPause = 4
)

// keepFollowing follows the source through all failures that can pass.
func (j *job) keepFollowing(ctx context.Context, c copier) error {
	for {
		start := time.Now()
		err := j.checkState(ctx)
		if err == nil {
			err = c.startFollowing(ctx)
		}
		switch {
		case ctx.Err() != nil:
			return j.stopped()
		case errors.Is(err, client.ErrHistoryCleared), errors.Is(err, rpctypes.ErrCompacted), errors.Is(err, errDiverged):
			if j.keepExtra && j.state.Index > 0 {
				return fmt.Errorf("%w; deletes may have been missed, which 'witanctl v3 mirror --overwrite' repairs", err)
			}
			j.warnf("Comparing both sides again: %v", err)
			j.state.Index = 0
		case isTemporary(err):
			j.warnf("Trying again: %s", cli.Message(err))
		default:
			return err
		}
		j.safe = false
		cli.Sleep(ctx, retryPause-time.Since(start))
	}
}

// stopped reports the end by a signal.
func (j *job) stopped() error {
	switch {
	case j.state.Index == 0:
		return cli.Failf(cli.ExitInterrupted, "stopped before the copy was complete; run it again")
	case j.migrate && !j.safe:
		return cli.Failf(cli.ExitInterrupted, "stopped at source %s %d, before the switch was safe; run it again", j.unit(), j.state.Index)
	}
	return j.report("stopped", "Stopped at source %s %d.", j.unit(), j.state.Index)
}

// applier is what a follower needs of a copy.
type applier[T event] interface {
	// applyEvents writes events to the destination, and saves the state.
	applyEvents(ctx context.Context, events []T) error
	// poll copies changes that make no event. It is called at every tick.
	poll(ctx context.Context) error
	checkSwitch(ctx context.Context) error
}

// follower hands the events of one feed to a copy, and checks the switch when there are none.
type follower[T event] struct {
	*job
	applier applier[T]
	feed    *feed[T]

	changed   time.Time // when the source was last seen to change
	nextCheck time.Time // no comparison before this
}

// followFeed returns nil only when --until-quiet is fulfilled.
func followFeed[T event](ctx context.Context, j *job, a applier[T], events *feed[T]) (err error) {
	f := follower[T]{job: j, applier: a, feed: events, changed: time.Now()}
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for err == nil && (f.untilQuiet == 0 || !f.safe) {
		select {
		case first, open := <-f.feed.events:
			if !open {
				return f.feed.err
			}
			err = f.apply(ctx, f.feed.batch(first))
		case <-ticker.C:
			err = f.onTick(ctx)
		}
		f.progress.Updatef("following: source %s %d, %d changes copied, %d waiting", f.unit(), f.state.Index, f.applied, len(f.feed.events))
	}
	return err
}

func (f *follower[T]) apply(ctx context.Context, events []T) error {
	for len(events) > 0 && events[0].position() <= f.state.Index { // a comparison has covered it
		events = events[1:]
	}
	if len(events) == 0 {
		return nil
	}
	if f.safe {
		f.safe = false
		if err := f.report("changed", "The source has changed at %s %d; do not switch yet.", f.unit(), events[0].position()); err != nil {
			return err
		}
	}
	if err := f.applier.applyEvents(ctx, events); err != nil {
		return err
	}
	f.applied, f.changed = f.applied+len(events), time.Now()
	return nil
}

func (f *follower[T]) onTick(ctx context.Context) error {
	if reached := f.feed.reached.Load(); reached > f.state.Index && len(f.feed.events) == 0 {
		if err := f.saveState(ctx, reached); err != nil {
			return err
		}
	}
	if err := f.applier.poll(ctx); err != nil {
		return err
	}
	start, quiet := time.Now(), cmp.Or(f.untilQuiet, defaultQuiet)
	if !f.migrate || f.safe || len(f.feed.events) > 0 || start.Sub(f.changed) < quiet || start.Before(f.nextCheck) {
		return nil
	}
	err := f.applier.checkSwitch(ctx)
	f.nextCheck = time.Now().Add(max(quiet, checkPause*time.Since(start)))
	return err
}
