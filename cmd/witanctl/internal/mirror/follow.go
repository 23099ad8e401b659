package mirror

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

const (
	tick       = 100 * time.Millisecond
	retryPause = time.Second // the least time between two attempts
	// idleTime is how long the destination is trusted to be awake after a write.
	idleTime = 250 * time.Millisecond

	// defaultQuiet is how long the source must be without a change before migrate
	// compares both sides.
	defaultQuiet = 2 * time.Second
	// checkPause is how many times the length of such a comparison passes before
	// the next, so that listings do not keep the source busy.
	checkPause = 4
)

// keepFollowing follows the source through all failures that can pass.
func (m *mirror) keepFollowing(ctx context.Context) error {
	for {
		start := time.Now()
		switch err := m.startFollowing(ctx); {
		case ctx.Err() != nil:
			return m.stopped()
		case errors.Is(err, client.ErrHistoryCleared), errors.Is(err, errDiverged):
			m.warnf("Comparing both sides again: %v", err)
			m.state.Index = 0
		case client.IsTemporary(err):
			m.warnf("Trying again: %v", err)
		default:
			return err
		}
		m.safe = false
		cli.Sleep(ctx, retryPause-time.Since(start))
	}
}

// stopped reports the end by a signal.
func (m *mirror) stopped() error {
	switch {
	case m.state.Index == 0:
		return cli.Failf(cli.ExitInterrupted, "stopped before the copy was complete; run it again")
	case m.migrate && !m.safe:
		return cli.Failf(cli.ExitInterrupted, "stopped at source index %d, before the switch was safe; run it again", m.state.Index)
	}
	return m.report("stopped", "Stopped at source index %d.", m.state.Index)
}

// startFollowing resumes, or copies first, and follows until something fails.
func (m *mirror) startFollowing(ctx context.Context) error {
	if err := m.checkState(ctx); err != nil {
		return err
	}
	if m.state.Index > 0 {
		return m.resume(ctx)
	}
	source, diffs, err := m.compareSides(ctx)
	if err != nil {
		return err
	}
	f := follower{mirror: m, feed: m.startFeed(ctx, source.index)}
	defer f.feed.stop()
	if err := m.copyDifferences(ctx, source, diffs); err != nil {
		return err
	}
	return f.loop(ctx)
}

func (m *mirror) resume(ctx context.Context) error {
	f := follower{mirror: m, feed: m.startFeed(ctx, m.state.Index), uncertain: batchChanges}
	defer f.feed.stop()
	source, err := m.list(ctx, &m.source) // for its TTLs
	if err != nil {
		return err
	}
	if err := m.copyTTLs(ctx, source, false); err != nil {
		return err
	}
	if err := m.report("resumed", "Resumed after source index %d.", m.state.Index); err != nil {
		return err
	}
	return f.loop(ctx)
}

// follower applies the events of one feed.
type follower struct {
	*mirror
	feed *feed

	// uncertain is how many of the next changes may have been written already:
	// the state is saved after each batch.
	uncertain int
	changed   time.Time // when the source was last seen to change
	nextCheck time.Time // no comparison before this
}

// loop returns nil only when --until-quiet is fulfilled.
func (f *follower) loop(ctx context.Context) (err error) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	f.changed = time.Now()
	for err == nil && (f.untilQuiet == 0 || !f.safe) {
		select {
		case first, open := <-f.feed.changes:
			if !open {
				return f.feed.err
			}
			err = f.apply(ctx, f.feed.batch(first))
		case <-ticker.C:
			if err = f.pollTTLs(ctx, ttlPolls); err == nil {
				err = f.checkIfQuiet(ctx)
			}
		}
		f.progress.Updatef("following: source index %d, %d changes copied, %d waiting", f.state.Index, f.applied, len(f.feed.changes))
	}
	return err
}

func (f *follower) apply(ctx context.Context, changes []change) error {
	for len(changes) > 0 && changes[0].index <= f.state.Index { // a comparison has covered it
		changes = changes[1:]
	}
	if len(changes) == 0 {
		return nil
	}
	if f.safe {
		f.safe = false
		if err := f.report("changed", "The source has changed at index %d; do not switch yet.", changes[0].index); err != nil {
			return err
		}
	}
	// A read leaves a member that has frozen meanwhile. A write would have to wait for it.
	if time.Since(f.changed) > idleTime {
		if _, err := f.destination.client.IsWitan(ctx); err != nil {
			return f.destination.wrap(err)
		}
	}
	if err := f.write(ctx, changes); err != nil {
		return err
	}
	for _, c := range changes {
		f.trackChange(c)
	}
	f.applied, f.changed = f.applied+len(changes), time.Now()
	return f.saveState(ctx, changes[len(changes)-1].index)
}

// write leaves out the uncertain changes that the destination has already.
func (f *follower) write(ctx context.Context, changes []change) error {
	for ; f.uncertain > 0 && len(changes) > 0; f.uncertain, changes = f.uncertain-1, changes[1:] {
		written, err := f.destination.has(ctx, changes[0])
		if err == nil && !written {
			err = f.destination.apply(ctx, changes[:1])
		}
		if err != nil {
			return err
		}
	}
	return f.destination.apply(ctx, changes)
}

func (f *follower) checkIfQuiet(ctx context.Context) error {
	start, quiet := time.Now(), cmp.Or(f.untilQuiet, defaultQuiet)
	if !f.migrate || f.safe || len(f.feed.changes) > 0 || start.Sub(f.changed) < quiet || start.Before(f.nextCheck) {
		return nil
	}
	err := f.checkSwitch(ctx)
	f.nextCheck = time.Now().Add(max(quiet, checkPause*time.Since(start)))
	return err
}
