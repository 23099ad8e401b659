package keys

import "sync"

// maxBacklog limits the memory of the changes that wait for their command. Later ones wait in the event history.
const maxBacklog = 1024

// orderedRunner runs the tasks of one key in order, and those of different keys in parallel. A task takes a slot only
// when it is its turn, so that the backlog of one key does not hold up the others.
type orderedRunner struct {
	slots, admitted chan struct{} // semaphores for running tasks, and for all unfinished ones
	tasks           sync.WaitGroup

	mu   sync.Mutex
	last map[string]chan struct{} // closed when the key's newest task has finished
}

func newOrderedRunner(parallel int) *orderedRunner {
	return &orderedRunner{
		slots: make(chan struct{}, parallel), admitted: make(chan struct{}, parallel+maxBacklog), last: map[string]chan struct{}{},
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
			<-previous
		}
		r.slots <- struct{}{}
		task()
		<-r.slots
		r.finish(key, done)
	})
}

func (r *orderedRunner) finish(key string, done chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last[key] == done {
		delete(r.last, key)
	}
	close(done)
	<-r.admitted
}

func (r *orderedRunner) wait() { r.tasks.Wait() }
