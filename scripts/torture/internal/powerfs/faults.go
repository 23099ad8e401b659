package powerfs

import (
	"math"
	"strings"
	"syscall"
	"time"
)

// Always is the count in Faults that makes every request fail.
const Always = math.MaxInt

// Faults configures the failures of a disk. The zero value means none.
type Faults struct {
	// The number of requests that fail with EIO. As on ext4, a failed fsync marks its pages clean:
	// they stay visible until the power fails, and a later fsync succeeds without writing them.
	Syncs, Writes, Reads int
	// In limits these failures to files whose path contains it.
	In string

	SyncDelay, WriteDelay time.Duration // of each request
	Hang                  time.Duration // of the next fsync; the fsyncs that arrive meanwhile end with it
	Rate                  int           // maximum fsyncs and writes per second; 0 means no limit
	ReadOnly              bool          // all modifications fail with EROFS
}

// Hits counts the requests that faults have affected.
type Hits struct {
	Syncs, Writes, Reads int // failed with EIO
	Full                 int // failed with ENOSPC
	Refused              int // failed with EROFS
	Slowed               int
	Last                 string // file of the last request that failed with EIO
}

// Set replaces the disk's faults. It can be called at any time.
func (d *Disk) Set(f Faults) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.faults = f
}

// Hits returns the counters of affected requests.
func (d *Disk) Hits() Hits {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.hits
}

// Occupy takes up space until only free bytes are left. A negative value releases that space.
func (d *Disk) Occupy(free int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.others = 0
	if free >= 0 {
		d.others = max(0, d.freeLocked()-(free+pageSize-1)/pageSize)
	}
}

// Free returns how many bytes are free.
func (d *Disk) Free() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.freeLocked() * pageSize
}

// capacity is the default size of a disk.
const capacity = 64 << 30

// freeLocked returns how many pages are free.
func (d *Disk) freeLocked() int64 { return max(0, d.options.Capacity/pageSize-d.used-d.others) }

// takeLocked allocates pages, or returns ENOSPC.
func (d *Disk) takeLocked(pages int64) syscall.Errno {
	if pages > 0 && pages > d.freeLocked() {
		d.hits.Full++
		return syscall.ENOSPC
	}
	d.used += pages
	return 0
}

// failLocked returns EIO if this request must fail, and updates the two counters.
func (n *node) failLocked(left, hits *int) syscall.Errno {
	if *left == 0 {
		return 0
	}
	path := n.Path(nil)
	if !strings.Contains(path, n.disk.faults.In) {
		return 0
	}
	if *left != Always {
		*left--
	}
	*hits++
	n.disk.hits.Last = path
	return syscall.EIO
}

// changing is like locked for a modification. It fails on a read-only disk.
func (n *node) changing(f func() syscall.Errno) syscall.Errno {
	return n.locked(func() syscall.Errno {
		if n.disk.faults.ReadOnly {
			n.disk.hits.Refused++
			return syscall.EROFS
		}
		return f()
	})
}

// slowDown sleeps for the delay of a request and, with Faults.Rate, until earlier requests are done.
func (d *Disk) slowDown(delay func(*Disk) time.Duration) {
	d.mu.Lock()
	wait := delay(d)
	if d.faults.Rate > 0 {
		now := time.Now()
		d.idle = later(d.idle, now).Add(time.Second / time.Duration(d.faults.Rate))
		wait += d.idle.Sub(now)
	}
	if wait > 0 {
		d.hits.Slowed++
	}
	d.mu.Unlock()
	if wait > 0 {
		time.Sleep(wait)
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (d *Disk) syncDelayLocked() time.Duration {
	if d.faults.Hang > 0 {
		d.hangs, d.faults.Hang = time.Now().Add(d.faults.Hang), 0
	}
	return max(d.faults.SyncDelay, time.Until(d.hangs))
}

func (d *Disk) writeDelayLocked() time.Duration { return d.faults.WriteDelay }
