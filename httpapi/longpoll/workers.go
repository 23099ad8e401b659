package longpoll

import (
	"runtime"
	"sync"
)

// workers are goroutines that serve requests and send events. They are kept
// for their stacks, which have grown to what that takes: a fifth of the time
// went into growing new ones.
type workers struct {
	jobs chan job      // to those who have nothing to do
	idle chan struct{} // holds one for each of them
	done chan struct{} // closed when none is to be kept any more
	once sync.Once
}

// job is a request to serve or, without one, what is in the queue to send.
type job struct {
	conn *conn
	in   *buffer
}

func newWorkers() *workers {
	return &workers{
		jobs: make(chan job),
		idle: make(chan struct{}, 2*runtime.GOMAXPROCS(0)),
		done: make(chan struct{}),
	}
}

// release ends those that have nothing to do. Jobs are done all the same.
func (w *workers) release() { w.once.Do(func() { close(w.done) }) }

// start has j done by somebody. It does not wait. The caller is counted in l.running.
func (p *Pool) start(j job) {
	select {
	case p.workers.jobs <- j:
	default:
		p.running.Add(1)
		go p.work(j)
	}
}

// work does j and then what else there is, if there are not workers enough.
// Before a request comes a handful of deliveries, or the next requests of those
// who have had theirs would hold up those who have not.
func (p *Pool) work(j job) {
	defer p.running.Done()
	for {
		if j.conn != nil {
			p.send(false)
			j.conn.serve(j.in)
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
