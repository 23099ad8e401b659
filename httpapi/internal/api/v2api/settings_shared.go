package v2api

import (
	"context"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/coalesce"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// This file lets all requests for the settings of one directory share one watcher, and through package coalesce one
// read and one encoding.
//
// A state is always read whole from the store, at one index, and never patched with events. So it cannot have half a
// batch, and a snapshot or a short history needs no special care. The watcher is opened before the read, and only
// says that the state may be out of date.
//
// Nothing here checks permissions: each request does that before it sends a state.

// minReadPause is the least time between two reads of a shared directory. The changes in between become one.
const minReadPause = 50 * time.Millisecond

// settingsDirs has the directories for which requests are in progress.
type settingsDirs struct {
	unchecked Backend
	config    *Config
	slots     chan struct{} // Server.encodeSlots
	shared    *coalesce.Group[store.Scope, *settingsState]
}

// settingsDir is what the requests for one directory share.
type settingsDir struct {
	*coalesce.Topic[store.Scope, *settingsState]
}

// sharedSettings is a state that its holder must release.
type sharedSettings = coalesce.Result[*settingsState]

// settingsReader is the coalesce.Reader of a directory.
type settingsReader struct {
	all   *settingsDirs
	scope store.Scope

	watcher  *watch.Watcher
	changed  *broadcast // woken by watcher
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
func (all *settingsDirs) join(scope store.Scope) settingsDir {
	return settingsDir{all.shared.Join(scope, func() coalesce.Reader[*settingsState] { return &settingsReader{all: all, scope: scope} })}
}

// state returns a state that has all changes up to index, which the store must have reached. If after is not nil, the
// state was also read after that was woken. The caller releases the state.
func (d settingsDir) state(ctx context.Context, index uint64, after *broadcast) (*sharedSettings, error) {
	state, err := d.Get(ctx, func(latest *settingsState) bool { return latest.changed != after && latest.covers(index) })
	if err != nil {
		return nil, err
	}
	if err := state.Value.err; err != nil {
		state.Release()
		return nil, err
	}
	return state, nil
}

// covers reports whether the latest state has all changes up to index. The watcher may be a little behind the store, so
// its silence counts only up to its position, which must be taken first.
func (st *settingsState) covers(index uint64) bool {
	return index <= st.index || (index <= st.watcher.Position() && !st.changed.woken())
}

// Read implements coalesce.Reader. It works for all requests, so it does not end with the request that calls it.
func (d *settingsReader) Read(_ context.Context, m *coalesce.Memory) (*settingsState, error) {
	time.Sleep(time.Until(d.nextRead))
	if d.watcher == nil || d.changed.woken() {
		if err := d.watch(); err != nil {
			return nil, err
		}
	}
	begun := time.Now()
	state := &settingsState{watcher: d.watcher, changed: d.changed}
	state.err = state.read(d.all, d.scope)
	m.Keep(state.body) // until here, the slots bound the memory
	d.nextRead = time.Now().Add(min(max(time.Since(begun), minReadPause), coalesce.Lifetime))
	return state, nil
}

// Close implements coalesce.Reader.
func (d *settingsReader) Close() {
	if d.watcher != nil {
		d.watcher.Close()
	}
}

// watch replaces watcher and changed. Hidden keys always count, because writing one can create the directory.
func (d *settingsReader) watch() error {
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
