package badgerguard

import "sync/atomic"

// valueWrites keeps pointers to values that are not on disk out of the database. After a failed fsync
// of the value log Badger would write them anyway, and a rewrite would delete the only good copy. It
// logs the failure from the goroutine that is about to do so, and that goroutine is held for ever.
type valueWrites struct {
	running atomic.Bool   // a request with values is in progress
	held    chan struct{} // closed when Badger's writer is held
	release chan struct{} // only tests close it
}

func newValueWrites() *valueWrites {
	return &valueWrites{held: make(chan struct{}), release: make(chan struct{})}
}

// run calls write, which sends values to Badger. done is false if write will never return.
func (v *valueWrites) run(write func() error) (done bool, err error) {
	v.running.Store(true)
	defer v.running.Store(false)
	result := make(chan error, 1)
	go func() { result <- write() }()
	select {
	case err := <-result:
		return true, err
	case <-v.held:
		return false, nil
	}
}

// syncFailed blocks if values are being written.
func (v *valueWrites) syncFailed() {
	if v.running.Load() {
		close(v.held)
		<-v.release
	}
}

func (v *valueWrites) isHeld() bool {
	select {
	case <-v.held:
		return true
	default:
		return false
	}
}
