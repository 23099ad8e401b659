package main

import (
	"slices"
	"sync"
	"time"
)

// watcher is a watch of v2, or a watch stream of v3, that is open on both servers.
type watcher struct {
	step  step
	spec  watchSpec // v2 only
	reqs  [2]request
	feeds [2]*feed
	close func() // ends it from the client's side
}

func newWatcher(x *exchange, closer func()) *watcher {
	return &watcher{step: x.step, reqs: x.reqs, feeds: [2]*feed{{changed: time.Now()}, {changed: time.Now()}}, close: closer}
}

// feed collects what one server sends to a watcher.
type feed struct {
	mu      sync.Mutex
	events  []string // whole lines of v2, or anonymized messages of v3
	ended   bool     // the server ended the body
	changed time.Time
}

func (f *feed) add(event string, ended bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if event != "" {
		f.events = append(f.events, event)
	}
	f.ended, f.changed = ended, time.Now()
}

func (f *feed) seen() (events []string, ended bool, changed time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.events), f.ended, f.changed
}
