package longpoll

import (
	"runtime"
	"sync"
)

// workers is a pool of goroutines that serve requests and send events. They are reused for their grown
// stacks: with new goroutines, stack growth took a fifth of the CPU time.
type workers struct {
	jobs chan job      // unbuffered; idle workers receive from it
	idle chan struct{} // semaphore: limits the idle workers
	done chan struct{} // closed by release
	once sync.Once
}

// job is a request to serve. The zero job makes the worker a sender, which drains the send queue.
type job struct {
	conn  *conn
	in    *buffer
	leave func() // returns the request's pass to the gate
}

func newWorkers() *workers {
	return &workers{
		jobs: make(chan job),
		idle: make(chan struct{}, 2*runtime.GOMAXPROCS(0)),
		done: make(chan struct{}),
	}
}

// release stops the idle workers. Later jobs still run, on new goroutines.
func (w *workers) release() { w.once.Do(func() { close(w.done) }) }

// start runs j on an idle worker or a new one, without blocking. The caller must be
// counted in p.running.
func (p *Pool) start(j job) {
	select {
	case p.workers.jobs <- j:
	default:
		p.running.Add(1)
		go p.work(j)
	}
}

// work runs j and then waits for more jobs, unless enough workers are idle. Before each request it
// sends one batch from the queue. Otherwise the next requests of clients that already have an event
// would delay the clients that still wait for it.
func (p *Pool) work(j job) {
	defer p.running.Done()
	for {
		if j.conn != nil {
			p.send(false)
			j.conn.serve(j.in, j.leave)
		} else {
			for p.send(true) {
			}
		}
		select {
		case p.workers.idle <- struct{}{}:
		default:
			return
		}
		select {
		case j = <-p.workers.jobs:
			<-p.workers.idle
		case <-p.workers.done:
			<-p.workers.idle
			return
		}
	}
}
