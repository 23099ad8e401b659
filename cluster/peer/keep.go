package peer

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/beat"
)

// The intervals at which a member looks after its lanes to another member.
const (
	reopenInterval = time.Second     // while a lane is closed
	pingInterval   = 5 * time.Second // while no other traffic brings keepalives
	// dialInterval is for a trial connection. It finds a firewall that would keep a member out after its restart.
	dialInterval = 20 * time.Second
	// pingAllInterval is below the idle timeouts of the receiver and of common proxies. In between only one lane is pinged.
	pingAllInterval = 40 * time.Second
)

// KeepConnected keeps all lanes to the members open, until ctx ends. members also returns a channel that is closed
// when the list changes. A lane to any other member is opened on demand, and closed by its receiver when it is idle.
func (t *Transport) KeepConnected(ctx context.Context, members func() ([]uint64, <-chan struct{})) {
	var keepers sync.WaitGroup
	defer keepers.Wait()
	kept := map[uint64]context.CancelFunc{}
	for ctx.Err() == nil {
		ids, changed := members()
		for id, stop := range kept {
			if !slices.Contains(ids, id) {
				stop()
				delete(kept, id)
			}
		}
		for _, id := range ids {
			if kept[id] == nil {
				keeping, stop := context.WithCancel(ctx)
				kept[id] = stop
				keepers.Go(func() { t.remote(id).keep(keeping) })
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// keep reopens and tests the lanes until ctx ends.
func (r *remote) keep(ctx context.Context) {
	tried, pingedAll := time.Now(), time.Now()
	for ctx.Err() == nil {
		r.mu.Lock()
		suspect, failing, quiet := r.suspect, r.state.DialErr != nil, time.Since(r.heard) > 2*keepaliveInterval
		r.suspect = false
		r.mu.Unlock()
		if all := isDue(&pingedAll, pingAllInterval) || suspect; all || quiet { // what has ended one lane has usually ended all
			r.ping(ctx, all)
		}
		pause := pingInterval
		if !r.reopen(ctx) {
			pause = reopenInterval
		} else if isDue(&tried, dialInterval) || failing {
			err := r.t.Probe(ctx, r.id)
			r.mu.Lock()
			r.dialedLocked(err)
			r.mu.Unlock()
		}
		if suspect { // a member that closes each connection must not keep this loop spinning
			await(ctx, time.After(redialPause), nil)
		}
		await(ctx, beat.Next(pause), r.news)
	}
}

// isDue reports whether an interval has passed since last, to the nearest round, and then begins the next.
func isDue(last *time.Time, interval time.Duration) bool {
	due := time.Since(*last) > interval-pingInterval/2
	if due {
		*last = time.Now()
	}
	return due
}

// await waits for the first of its arguments. The channels may be nil.
func await(ctx context.Context, timer <-chan time.Time, news <-chan struct{}) {
	select {
	case <-timer:
	case <-news:
	case <-ctx.Done():
	}
}

// reopen dials the closed lanes in turn, and reports whether all are open. It stops at the first failure.
func (r *remote) reopen(ctx context.Context) bool {
	for l := urgentLane; l >= 0; l-- {
		if r.current(l) == nil {
			await(ctx, nil, r.startDial(l))
		}
		if r.current(l) == nil {
			return false
		}
	}
	return true
}

// ping asks for a keepalive on the most urgent open lane, or on all. A lane that gets none closes itself.
func (r *remote) ping(ctx context.Context, all bool) {
	for l := urgentLane; l >= 0; l-- {
		conn := r.current(l)
		if conn == nil {
			continue
		}
		if len(conn.turn) == 0 { // a frame that is on its way asks too
			go conn.write(ctx, newFrame(framePing, nil))
		}
		if !all {
			return
		}
	}
}
