// Package processors runs a lightly loaded member on one of Go's processors (GOMAXPROCS), and a busy one on all.
//
// A request passes through about a dozen goroutines, one after the other. While a second processor is idle, each of those
// hand-overs wakes a thread that looks for work, finds none or steals the goroutine, and sleeps again. That is over a
// tenth of the CPU time of a quiet member, and gains it nothing.
//
// System calls such as an fsync do not hold the one processor, because the runtime gives it to another thread. Long
// computations and page faults do hold it, so they bring the others back.
package processors

import (
	"os"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/witan-kv/witan/internal/util/beat"
)

// interval is how often the load is measured, and so about how long a burst runs on one processor. It is the default
// heartbeat interval, so that it adds no wake-ups.
const interval = 100 * time.Millisecond

// Adapt sets the number of processors by the load, until stop restores the default. It does nothing if GOMAXPROCS is set.
// Call it after everything that takes its size from runtime.GOMAXPROCS has been created.
func Adapt() (stop func()) {
	if os.Getenv("GOMAXPROCS") != "" {
		return func() {}
	}
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() { run(done, readUsage) })
	return func() {
		close(done)
		running.Wait()
	}
}

func run(done <-chan struct{}, read func() usage) {
	defer runtime.SetDefaultGOMAXPROCS()
	load := newLoad(read())
	wasLight := false
	for {
		select {
		case <-beat.Next(interval):
		case <-done:
			return
		}
		light := load.isLight(read())
		if light == wasLight { // a change stops the world
			continue
		}
		wasLight = light
		if light {
			runtime.GOMAXPROCS(1)
		} else {
			runtime.SetDefaultGOMAXPROCS() // which follows the limit of a container
		}
	}
}

func readUsage() usage {
	var self unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &self) // it fails only for invalid arguments
	return usage{at: time.Now(), cpu: time.Duration(self.Utime.Nano() + self.Stime.Nano()), blocks: self.Inblock}
}
