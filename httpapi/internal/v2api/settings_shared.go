package v2api

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// This file lets all requests for the settings of one directory share one watcher, one read and one encoding.
//
// A state is always read whole from the store, at one index, and never patched with events. So it cannot have half a
// batch, and a snapshot or a short history needs no special care. The watcher is opened before the read, and only
// says that the state may be out of date. The first request that then takes the directory's turn reads again, and the
// requests behind it find the result.
//
// A waiting request holds no state, and the directory drops its own after stateLifetime. Otherwise idle
// clients of many large directories would use up the memory budget for good.
//
// Nothing here checks permissions: each request does that before it sends a state.

const (
	// stateLifetime is how long a state, or the failure to read it, serves further requests.
	stateLifetime = time.Second

	// minReadPause is the least time between two reads of a shared directory. The changes in between become one.
	minReadPause = 50 * time.Millisecond
)

// settingsDirs has the directories for which requests are in progress.
type settingsDirs struct {
	unchecked Backend
	config    *Config
	slots     chan struct{} // Server.encodeSlots

	mu      sync.Mutex // no other lock is taken under it
	byScope map[store.Scope]*settingsDir
}

// settingsDir is what the requests for one directory share.
type settingsDir struct {
	all      *settingsDirs
	scope    store.Scope
	requests int // guarded by all.mu

	turn     chan struct{} // a lock for the fields below, which is held during a read. It is taken before a slot
	watcher  *watch.Watcher
	changed  *broadcast     // woken by watcher
	latest   *settingsState // or nil
	expiry   *time.Timer    // of latest
	nextRead time.Time
}

// broadcast is a watch.Waker that wakes any number of others, once.
type broadcast struct {
	mu     sync.Mutex // taken after the locks of package watch
	done   bool
	wakers map[watch.Waker]struct{}
}

// Wake implements watch.Waker.
func (b *broadcast) Wake() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for w := range b.wakers {
		w.Wake()
	}
	b.done = true
	b.wakers = nil
}

func (b *broadcast) woken() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.done
}

// subscribe wakes w with b, or at once if b has been woken.
func (b *broadcast) subscribe(w watch.Waker) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.done {
		w.Wake()
	} else {
		b.wakers[w] = struct{}{}
	}
}

func (b *broadcast) unsubscribe(w watch.Waker) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.wakers, w)
}

// join returns the directory of a scope. The caller leaves it.
func (all *settingsDirs) join(scope store.Scope) *settingsDir {
	all.mu.Lock()
	defer all.mu.Unlock()
	d := all.byScope[scope]
	if d == nil {
		d = &settingsDir{all: all, scope: scope, turn: make(chan struct{}, 1)}
		all.byScope[scope] = d
	}
	d.requests++
	return d
}

func (d *settingsDir) leave() {
	d.all.mu.Lock()
	d.requests--
	last := d.requests == 0
	if last {
		delete(d.all.byScope, d.scope)
	}
	d.all.mu.Unlock()
	if !last {
		return
	}
	d.turn <- struct{}{}
	defer func() { <-d.turn }()
	d.dropLatest()
	if d.watcher != nil {
		d.watcher.Close()
	}
}

// state returns a state that has all changes up to index, which the store must have reached. If after is not nil, the
// state was also read after that was woken. The caller releases the state.
func (d *settingsDir) state(ctx context.Context, index uint64, after *broadcast) (*settingsState, error) {
	select {
	case d.turn <- struct{}{}:
		defer func() { <-d.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if d.latest == nil || d.changed == after || !d.covers(index) {
		if err := d.read(); err != nil {
			return nil, err
		}
	}
	if d.latest.err != nil {
		return nil, d.latest.err
	}
	d.latest.holders.Add(1)
	return d.latest, nil
}

// covers reports whether latest has all changes up to index. The watcher may be a little behind the store, so its
// silence counts only up to its position, which must be taken first.
func (d *settingsDir) covers(index uint64) bool {
	return index <= d.latest.index || index <= d.watcher.Position() && !d.changed.woken()
}

// read replaces latest. It works for all requests, so it does not end with the request that calls it.
func (d *settingsDir) read() error {
	d.dropLatest()
	time.Sleep(time.Until(d.nextRead))
	if d.watcher == nil || d.changed.woken() {
		if err := d.watch(); err != nil {
			return err
		}
	}
	begun := time.Now()
	state := &settingsState{changed: d.changed, share: d.all.config.Memory.Share()}
	state.holders.Store(1)
	state.err = state.read(d.all, d.scope)
	d.nextRead = time.Now().Add(min(max(time.Since(begun), minReadPause), stateLifetime))
	d.latest, d.expiry = state, time.AfterFunc(stateLifetime, func() {
		d.turn <- struct{}{}
		defer func() { <-d.turn }()
		if d.latest == state {
			d.dropLatest()
		}
	})
	return nil
}

// watch replaces watcher and changed. Hidden keys always count, because writing one can create the directory.
func (d *settingsDir) watch() error {
	w, _, err := d.all.unchecked.Watch(d.all.config.Closing, watch.Request{Key: d.scope.Key, Recursive: true, Hidden: true})
	if err != nil {
		return err
	}
	if d.watcher != nil {
		d.watcher.Close()
	}
	d.watcher, d.changed = w, &broadcast{wakers: map[watch.Waker]struct{}{}}
	if e, err := w.Poll(d.changed); e != nil || err != nil {
		d.changed.Wake()
	}
	return nil
}

func (d *settingsDir) dropLatest() {
	if d.latest != nil {
		d.expiry.Stop()
		d.latest.release()
		d.latest, d.expiry = nil, nil
	}
}
