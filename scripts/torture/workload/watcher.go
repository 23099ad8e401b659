package workload

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// idleTimeout is how long a watch may be silent before it is reopened, in case its member hangs.
const idleTimeout = 3 * time.Second

// WatchSpec describes a Watcher.
type WatchSpec struct {
	Member int    // number of the first member to ask
	Pinned bool   // stay with that member after a failure
	Stream bool   // use a stream instead of a chain of long polls
	From   uint64 // first waitIndex; 0 means from now on
}

// Watcher records every event of the whole tree. After an interruption it resumes behind the last
// event it received. It is safe for concurrent use.
type Watcher struct {
	name        string
	clock       history.Clock
	endpoints   *harness.Endpoints
	member      int // index into endpoints
	pinned      bool
	stream      bool
	redialPause time.Duration
	corruption  apiclient.Corruption
	cancel      context.CancelFunc
	done        chan struct{}
	received    chan struct{} // signalled after each event

	mu       sync.Mutex
	next     uint64 // waitIndex of the next watch; 0 means from now on
	seq      check.Sequence
	accepted int
}

// StartWatcher starts a watcher, which runs until it is retired or the run shuts down.
func (d *Driver) StartWatcher(ctx context.Context, s WatchSpec) *Watcher {
	kind := "poll"
	if s.Stream {
		kind = "stream"
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &Watcher{
		name: fmt.Sprintf("%s@m%d", kind, s.Member), clock: d.History.Clock, endpoints: d.Endpoints,
		member: s.Member, pinned: s.Pinned, stream: s.Stream, corruption: d.Mutations.Corruption, redialPause: d.redialPause(),
		cancel: cancel, done: make(chan struct{}), next: s.From, received: make(chan struct{}, 1),
	}
	w.seq.Watcher, w.seq.From = w.name, s.From
	go w.run(ctx)
	d.Defer(w.stop)
	return w
}

// StartRootWatchers writes a marker and starts one long-poll watcher per member from before it.
// With streams, each member also gets a streaming watcher. Call it before any other write, so that
// the watchers see the complete log.
func (d *Driver) StartRootWatchers(ctx context.Context, streams bool) ([]*Watcher, error) {
	listings, err := d.listings(ctx)
	if err != nil {
		return nil, err
	}
	d.base.index = listings[0].Index
	from := d.base.index + 1 // and not the marker's index, which an attempt that timed out may precede
	c := d.markerClient(beginMarkerID)
	defer c.Close()
	if _, err := c.SetWithRetry(ctx, "/dir0/begin", d.Allow(harness.StartTimeout)); err != nil {
		return nil, err
	}
	var out []*Watcher
	for i := range d.Config.Members {
		out = append(out, d.StartWatcher(ctx, WatchSpec{Member: i, Pinned: i > 0, From: from}))
		if streams {
			out = append(out, d.StartWatcher(ctx, WatchSpec{Member: i, Pinned: i == 0, Stream: true, From: from}))
		}
	}
	return out, nil
}

// StartLiveWatcher starts a watcher pinned to m and waits until m has accepted the watch. With etcd
// it uses long polls, because a stream there goes silent when more than 100 keys expire at once and
// cannot resume (docs/internals/v2-contract.md §2.4).
func (d *Driver) StartLiveWatcher(ctx context.Context, m *procs.Member) (*Watcher, error) {
	w := d.StartWatcher(ctx, WatchSpec{Member: m.ID, Pinned: true, Stream: d.Config.Kind == procs.Witan})
	ctx, cancel := context.WithTimeout(ctx, harness.StartTimeout)
	defer cancel()
	for {
		if w.Accepted() > 0 {
			return w, nil
		}
		if err := harness.Sleep(ctx, 10*time.Millisecond); err != nil {
			return nil, fmt.Errorf("the watch was not accepted: %w", err)
		}
	}
}

// Retire stops the watcher early. The events it has received are still checked.
func (w *Watcher) Retire() {
	w.stop()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seq.Until = 1 // without events, no event is expected; 0 would mean "not retired"
	if n := len(w.seq.Events); n > 0 {
		w.seq.Until = w.seq.Events[n-1].Index
	}
}

// Sequence returns a copy of the events received so far.
func (w *Watcher) Sequence() check.Sequence {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.seq
	s.Events = append([]history.Event(nil), w.seq.Events...)
	return s
}

// Accepted returns how many of the watcher's requests the members have accepted.
func (w *Watcher) Accepted() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.accepted
}

func (w *Watcher) stop() {
	w.cancel()
	<-w.done
}

func (w *Watcher) run(ctx context.Context) {
	defer close(w.done)
	var client *apiclient.Client
	for ctx.Err() == nil {
		if client == nil {
			client = w.endpoints.NewClient(w.endpoints.URL(w.member), time.Second)
			client.Corruption = w.corruption
		}
		if w.watchOnce(ctx, client) {
			continue
		}
		client.Close()
		client = nil
		if !w.pinned {
			w.member = w.endpoints.Next(w.member)
		}
		_ = harness.Sleep(ctx, w.redialPause)
	}
	if client != nil {
		client.Close()
	}
}

// watchOnce makes one request and reports whether the same member should be asked again.
func (w *Watcher) watchOnce(ctx context.Context, client *apiclient.Client) bool {
	w.mu.Lock()
	from := w.next
	w.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(idleTimeout, cancel)
	defer silence.Stop()
	events := 0
	err := client.Watch(ctx, apiclient.Watch{Key: "/", From: from, Recursive: true, Stream: w.stream}, w.onAccepted, func(e history.Event) bool {
		silence.Reset(idleTimeout)
		events++
		w.onEvent(e)
		return true
	})
	if errors.Is(err, apiclient.ErrCleared) {
		w.onHistoryCleared(err)
	}
	return err == nil && events > 0
}

func (w *Watcher) onAccepted(index uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.accepted++
	if w.next == 0 {
		w.next = index + 1 // resume here if the watch ends without an event
	}
}

func (w *Watcher) onEvent(e history.Event) {
	e.At = w.clock.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seq.Events = append(w.seq.Events, e)
	w.next = e.Index + 1
	select {
	case w.received <- struct{}{}:
	default:
	}
}

func (w *Watcher) onHistoryCleared(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seq.Gaps = append(w.seq.Gaps, fmt.Sprintf("%s from %d: %v", w.name, w.next, err))
	w.next = 0
}

// awaitIndex waits until the watcher has received an event at or above index. It returns at once if
// the watcher is retired, and fails if no event arrives for patience. The whole wait has no limit, because
// a long poll gets one event for each request, and so falls minutes behind on a busy machine.
func (w *Watcher) awaitIndex(ctx context.Context, index uint64, patience time.Duration) error {
	for {
		w.mu.Lock()
		n := len(w.seq.Events)
		var last uint64
		if n > 0 {
			last = w.seq.Events[n-1].Index
		}
		retired := w.seq.Until > 0
		w.mu.Unlock()
		if retired || last >= index {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(patience):
			return fmt.Errorf("%s received %d events up to index %d, but not index %d, and then nothing for %v",
				w.name, n, last, index, patience)
		case <-w.received:
		}
	}
}
