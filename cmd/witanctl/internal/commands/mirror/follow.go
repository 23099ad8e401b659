package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/ctxtime"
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
	// lossPause is the least time between two comparisons while the switch would lose something, which only the user can change.
	lossPause = 5 * time.Second
	// lastCheckSlack is how much longer than checkPause allows the comparison after a signal may take.
	lastCheckSlack = 10 * time.Second
)

// keepFollowing follows the source through all failures that can pass.
func (c *copier) keepFollowing(ctx context.Context) error {
	defer c.flushOrigin(ctx)
	for {
		start := time.Now()
		err := c.checkState(ctx)
		if err == nil {
			err = c.startFollowing(ctx)
		}
		switch {
		case ctx.Err() != nil:
			return c.stopped(ctx)
		case isGap(err), errors.Is(err, errDiverged):
			if c.keepExtra && c.state.Index > 0 {
				return fmt.Errorf("%w; deletes may have been missed, which 'witanctl v3 mirror --overwrite' repairs", err)
			}
			c.warnf("Comparing both sides again: %v", err)
			c.state.Index, c.gap = 0, isGap(err)
		case isTemporary(err), errors.Is(err, errReplaced):
			c.warnf("Trying again: %s", cli.Message(err))
		default:
			return err
		}
		c.safe = false
		c.flushOrigin(ctx)
		ctxtime.Sleep(ctx, retryPause-time.Since(start))
	}
}

// flushOrigin saves the fingerprint when no tick follows.
func (c *copier) flushOrigin(ctx context.Context) {
	if c.state.Index > 0 && c.fingerprint.UpTo > 0 {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), originPause)
		defer cancel()
		_ = c.saveOrigin(ctx) // the earlier fingerprint stays true
	}
}

// stopped reports the end by a signal. A safe verdict is checked once more: a change that makes no event, or whose
// event is still on its way, may have outdated it.
func (c *copier) stopped(ctx context.Context) error {
	recheck := c.safe || c.app.APIChosen && c.reported != nil && c.state.Index > 0
	if recheck && !c.safe {
		c.reported = nil // namedAPIDone needs a fresh verdict
	}
	if recheck {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastCheckSlack+checkPause*c.checkTook)
		defer cancel()
		c.safe, c.ending = false, true
		if err := c.checkSwitch(ctx); err != nil {
			c.warnf("The last comparison has failed: %s", cli.Message(err))
		}
	}
	switch {
	case c.state.Index == 0:
		return cli.Failf(cli.ExitInterrupted, "stopped before the copy was complete; run it again")
	case c.migrate && !c.safe && !c.namedAPIDone():
		advice := "run it again"
		if c.hasLosses() {
			advice += " once the destination has what is named above, or with --accept " + c.reported.lostKinds()
		}
		return cli.Failf(cli.ExitInterrupted, "stopped at source %s %d, before the switch was safe; %s", c.unit(), c.state.Index, advice)
	}
	return c.report("stopped", "Stopped at source %s %d.", c.unit(), c.state.Index)
}

// startFollowing resumes, or copies first, and follows until something fails.
func (c *copier) startFollowing(ctx context.Context) (err error) {
	resume, s := c.state.Index > 0, snapshot{index: c.state.Index}
	if !resume {
		if s, err = c.ends.read(ctx, 0); err != nil {
			return err
		}
	}
	f := follower{copier: c, feed: startFeed(ctx, c.ends, s.index), start: s.index}
	defer f.feed.stop()
	if !resume {
		err = c.copySnapshot(ctx, s)
	} else if err = c.ends.resume(ctx); err == nil {
		err = c.report("resumed", "Resumed after source %s %d.", c.unit(), c.state.Index)
	}
	if err != nil {
		return err
	}
	if resume && c.guarded.Load() {
		f.feed.awaitBacklog(ctx)
	}
	return f.followFeed(ctx)
}

// follower hands the events of one feed to the ends, and checks the switch when there are none.
type follower struct {
	*copier
	feed  *feed
	start uint64 // the index after which the feed began

	changed   time.Time // when the source was last seen to change
	nextCheck time.Time // no comparison before this
}

// followFeed returns nil only when --until-quiet is fulfilled.
func (f *follower) followFeed(ctx context.Context) (err error) {
	f.changed = time.Now()
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for err == nil && (f.untilQuiet == 0 || !f.safe && !f.namedAPIDone()) {
		select {
		case e, open := <-f.feed.events:
			if !open {
				return f.feed.err
			}
			err = f.apply(ctx, f.feed.batch(e))
		case <-ticker.C:
			err = f.onTick(ctx)
		}
		f.progress.Updatef("following: source %s %d, %d changes copied, %d waiting", f.unit(), f.state.Index, f.applied, len(f.feed.events))
	}
	return err
}

func (f *follower) apply(ctx context.Context, events []event) error {
	f.fingerprint.addEvents(f.start, events)
	for len(events) > 0 && events[0].index <= f.state.Index { // a comparison has covered it
		events = events[1:]
	}
	if len(events) == 0 {
		return nil
	}
	if f.safe {
		f.safe = false
		if err := f.report("changed", "The source has changed at %s %d; do not switch yet.", f.unit(), events[0].index); err != nil {
			return err
		}
	}
	apply := f.applyGuarded
	if !f.guarded.Load() {
		apply = f.applyAll
	}
	if err := apply(ctx, events); err != nil {
		return err
	}
	f.applied, f.changed = f.applied+len(events), time.Now()
	return nil
}

// applyAll copies expiries like any other change.
func (f *follower) applyAll(ctx context.Context, events []event) error {
	for _, e := range events {
		for i := range e.changes {
			e.changes[i].expired = false
		}
	}
	return f.ends.apply(ctx, events)
}

func (f *follower) onTick(ctx context.Context) error {
	if reached := f.feed.reached.Load(); reached > f.state.Index && len(f.feed.events) == 0 {
		if err := f.saveState(ctx, reached); err != nil {
			return err
		}
	}
	if time.Now().After(f.originDue) {
		if err := f.saveOrigin(ctx); err != nil {
			return err
		}
	}
	if err := f.ends.poll(ctx); err != nil {
		return err
	}
	start, quiet := time.Now(), cmp.Or(f.untilQuiet, defaultQuiet)
	if !f.migrate || len(f.feed.events) > 0 || start.Sub(f.changed) < quiet || start.Before(f.nextCheck) {
		return nil
	}
	check := f.checkSwitch
	if f.safe {
		check = f.checkOtherAPI
	}
	err := check(ctx)
	if err == nil && f.hasLosses() {
		if f.untilQuiet > 0 && !f.namedAPIDone() { // waiting does not help
			return f.whyUnsafe()
		}
		quiet = lossPause
	}
	f.nextCheck = time.Now().Add(max(quiet, checkPause*time.Since(start)))
	return err
}

// checkOtherAPI takes a safe verdict back when the API that is not followed has changed.
func (f *follower) checkOtherAPI(ctx context.Context) error {
	if moved, err := f.survey.moved(ctx); !moved {
		return err
	}
	v := &verdict{accepted: f.accept}
	if err := f.survey.run(ctx, v); err != nil || len(v.losses) == 0 {
		return err
	}
	f.safe = false
	return f.report("changed", "The source has changed in its other API; do not switch yet.")
}
