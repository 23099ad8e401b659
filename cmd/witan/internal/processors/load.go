package processors

import "time"

// usage is what the process has used up to a moment.
type usage struct {
	at     time.Time
	cpu    time.Duration
	blocks int64 // of 512 bytes, read from the disk
}

const (
	// An interval is busy from this much CPU time. A garbage collection or a flush of a quiet member stays below it.
	busyCPU = interval / 2
	// It is also busy if this many blocks were read, because the stores read through page faults. The count of major
	// faults would not do: it includes each new page of a mapped log.
	busyBlocks = 32
	// busyHold is how long all processors stay after a busy interval, so that they do not come and go during a burst.
	busyHold = 3 * time.Second

	// A measurement that comes this late shows that something has held the processor without using it, such as a
	// write to a mapped file on a slow disk. That is likely to happen again, and would then delay heartbeats.
	stallTime = 3 * interval
	stallHold = 10 * time.Minute
)

// load decides whether one processor is enough.
type load struct {
	last      usage
	busyUntil time.Time
}

// newLoad returns a load that counts as busy at first.
func newLoad(start usage) *load { return &load{last: start, busyUntil: start.at.Add(busyHold)} }

// isLight must be called after each interval.
func (l *load) isLight(now usage) bool {
	elapsed := now.at.Sub(l.last.at)
	cpu := now.cpu - l.last.cpu
	blocks := now.blocks - l.last.blocks
	l.last = now
	switch {
	case elapsed >= stallTime && cpu < elapsed/2:
		l.hold(stallHold)
	case cpu >= busyCPU || blocks >= busyBlocks:
		l.hold(busyHold)
	}
	return !now.at.Before(l.busyUntil)
}

func (l *load) hold(d time.Duration) {
	if until := l.last.at.Add(d); until.After(l.busyUntil) {
		l.busyUntil = until
	}
}
