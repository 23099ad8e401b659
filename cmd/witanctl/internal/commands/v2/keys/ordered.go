package keys

import (
	"sync"
	"time"
)

// maxBacklog limits the memory of the changes that wait for their command. Later ones wait in the event history.
const maxBacklog = 1024

// patience is how long a task waits for the earlier ones of its key before the runner reports that.
const patience = 10 * time.Second

// orderedRunner runs the tasks of one key in order, and those of different keys in parallel. A task takes a slot only
// when it is its turn, so that the backlog of one key does not hold up the others.
type orderedRunner struct {
	slots, admitted chan struct{} // semaphores for running tasks, and for all unfinished ones
	tasks           sync.WaitGroup
	onStall         func(key string) // called once for each backlog in which a task has waited for patience

	mu      sync.Mutex
	last    map[string]chan struct{} // closed when the key's newest task has finished
	stalled map[string]bool          // the keys whose present backlog has been reported
}

func newOrderedRunner(parallel int, onStall func(key string)) *orderedRunner {
	return &orderedRunner{
		slots: make(chan struct{}, parallel), admitted: make(chan struct{}, parallel+maxBacklog), last: map[string]chan struct{}{},
		onStall: onStall, stalled: map[string]bool{},
	}
}

// add schedules a task. It blocks while the backlog is full.
func (r *orderedRunner) add(key string, task func()) {
	r.admitted <- struct{}{}
	r.mu.Lock()
	defer r.mu.Unlock()
	previous := r.last[key]
	done := make(chan struct{})
	r.last[key] = done
	r.tasks.Go(func() {
		if previous != nil {
			r.await(key, previous)
		}
		r.slots <- struct{}{}
		task()
		<-r.slots
		r.finish(key, done)
	})
}

// await returns when the previous task of a key has finished.
func (r *orderedRunner) await(key string, previous <-chan struct{}) {
	select {
	case <-previous:
		return
	case <-time.After(patience):
	}
	r.mu.Lock()
	reported := r.stalled[key]
	r.stalled[key] = true
	r.mu.Unlock()
	if !reported {
		r.onStall(key)
	}
	<-previous
}

func (r *orderedRunner) finish(key string, done chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last[key] == done {
		delete(r.last, key)
		delete(r.stalled, key)
	}
	close(done)
	<-r.admitted
}

func (r *orderedRunner) wait() { r.tasks.Wait() }
