package controlplane

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

const (
	writers = 4         // for each resource
	counter = "counter" // the object that all writers increment
)

// workload writes and lists one resource, and records what the server has acknowledged.
// It fails the test if a resourceVersion goes back.
type workload struct {
	t         *testing.T
	resource  resource
	reflector *reflector

	mu       sync.Mutex
	named    int                    // the number of objects so far
	records  map[string]record      // by name, without the counter
	newest   int64                  // the highest acknowledged version
	counted  struct{ min, max int } // bounds of the counter's Writes
	progress progress
	failures []error // of writes, since the last verify
}

// record is what is known of an object. After a failed write it is left alone, so at most one write is in doubt.
type record struct {
	acknowledged object
	inDoubt      bool
	attempted    int // the Writes that the object has if that write took effect; 0 for a delete
}

// progress counts successes: the lives of objects for each writer, and then lists.
type progress [writers + 1]int

func newWorkload(t *testing.T, r resource) *workload {
	t.Helper()
	_, err := r.write(t.Context(), object{metadata{Name: counter, annotations: annotations{Writes: 1}}})
	check(t, err)
	w := &workload{t: t, resource: r, reflector: startReflector(t, r), records: map[string]record{}}
	w.counted.min, w.counted.max = 1, 1
	return w
}

// start starts the writers and a client that lists. stop lets them finish their requests.
func (w *workload) start() (stop func()) {
	running, cancel := context.WithCancel(w.t.Context())
	var clients sync.WaitGroup
	for i := range len(w.progress) {
		step := w.writeObject
		if i == writers {
			step = w.list
		}
		clients.Go(func() {
			pace := time.NewTicker(20 * time.Millisecond) // bounds the number of objects on a fast machine
			defer pace.Stop()
			for ; running.Err() == nil; <-pace.C {
				if step(w.t.Context()) {
					w.locked(func() { w.progress[i]++ })
				}
			}
		})
	}
	stop = func() { cancel(); clients.Wait() }
	w.t.Cleanup(stop)
	return stop
}

func (w *workload) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// ordered calls request, and fails the test if it returns a version below one that was acknowledged before.
func (w *workload) ordered(request func() (version int64, err error)) error {
	var before int64
	w.locked(func() { before = w.newest })
	version, err := request()
	if err == nil && version < before {
		w.t.Errorf("%s: version %d is answered after %d", w.resource.url, version, before)
	}
	w.locked(func() { w.newest = max(w.newest, version) })
	return err
}

// update writes the next state of o.
func (w *workload) update(ctx context.Context, o object) (written object, err error) {
	o.Writes++
	err = w.ordered(func() (int64, error) {
		written, err = w.resource.write(ctx, o)
		return written.Version, err
	})
	return written, err
}

// writeObject creates an object and updates it twice, deletes most such objects, and increments the counter.
func (w *workload) writeObject(ctx context.Context) (ok bool) {
	var number int
	w.locked(func() { w.named++; number = w.named })
	name := fmt.Sprint("object-", number)
	o := object{metadata{Name: name}}
	for range 3 {
		written, err := w.update(ctx, o)
		if !w.record(name, written, o.Writes+1, err) {
			return false
		}
		o = written
	}
	if number%4 != 0 && !w.record(name, object{}, 0, w.resource.delete(ctx, name)) {
		return false
	}
	return w.increment(ctx)
}

// record notes the result of a write to an object that has a single writer, and reports whether it succeeded.
func (w *workload) record(name string, result object, attempted int, err error) bool {
	if hasCode(err, http.StatusConflict) || hasCode(err, http.StatusNotFound) {
		w.t.Errorf("%s: a write to %s was lost or applied twice: %v", w.resource.url, name, err)
	}
	w.locked(func() {
		if err != nil {
			result = w.records[name].acknowledged
			w.failures = append(w.failures, fmt.Errorf("%s: write of %s: %w", time.Now().Format(time.StampMilli), name, err))
		}
		w.records[name] = record{acknowledged: result, inDoubt: err != nil, attempted: attempted}
	})
	return err == nil
}

// increment tries one optimistic update of the counter. A conflict with another writer is no failure.
func (w *workload) increment(ctx context.Context) (ok bool) {
	o, err := w.resource.get(ctx, counter)
	if err == nil {
		_, err = w.update(ctx, o)
	}
	if hasCode(err, http.StatusConflict) {
		return true
	}
	w.locked(func() {
		if w.counted.max++; err == nil {
			w.counted.min++
		} else {
			w.failures = append(w.failures, fmt.Errorf("%s: increment: %w", time.Now().Format(time.StampMilli), err))
		}
	})
	return err == nil
}

// list reads all pages. It may fail, as when a compaction overtakes it.
func (w *workload) list(ctx context.Context) (ok bool) {
	err := w.ordered(func() (int64, error) {
		_, version, err := w.resource.list(ctx)
		return version, err
	})
	if errors.Is(err, errTornList) {
		w.t.Errorf("%s: %v", w.resource.url, err)
	}
	return err == nil
}

// awaitProgress waits until each client has succeeded several more times.
func (w *workload) awaitProgress() {
	w.t.Helper()
	var before progress
	w.locked(func() { before = w.progress })
	servers.Eventually(w.t, func() (err error) {
		w.locked(func() {
			for i, n := range w.progress {
				if n < before[i]+10 {
					err = fmt.Errorf("%s: client %d makes no progress; last failures: %v", w.resource.url, i, w.failures[max(0, len(w.failures)-3):])
				}
			}
		})
		return err
	})
}

// verify compares the store with the acknowledged writes, and then a list and the reflector with the store.
// It returns the writes that have failed since the last call. The clients must be stopped.
func (w *workload) verify() (failures []error) {
	t := w.t
	t.Helper()
	stored := map[string]object{}
	get := func(name string) object {
		o, err := w.resource.get(t.Context(), name)
		check(t, err)
		stored[name] = o
		return o
	}
	for name, r := range w.records {
		if o := get(name); o != r.acknowledged && (!r.inDoubt || o.Writes != r.attempted) {
			t.Fatalf("%s: %s is %+v, want %+v", w.resource.url, name, o, r)
		}
	}
	if o := get(counter); o.Writes < w.counted.min || o.Writes > w.counted.max {
		t.Fatalf("%s: the counter is %d, want %+v", w.resource.url, o.Writes, w.counted)
	}
	var listed map[string]object
	servers.Eventually(t, func() error { // the server refuses while it fills its cache
		return w.ordered(func() (version int64, err error) {
			listed, version, err = w.resource.list(t.Context())
			return version, err
		})
	})
	check(t, compare("the list of "+w.resource.url, listed, stored))
	lists := w.reflector.await(t, stored)
	t.Logf("%s: %d objects at version %d, %d failed writes, %d lists by the reflector", path.Base(w.resource.url), len(listed), w.newest, len(w.failures), lists)
	failures, w.failures = w.failures, nil
	return failures
}
