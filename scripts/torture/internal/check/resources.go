package check

const mib = 1 << 20

// Usage is the resource usage of a member at one time. Unknown values are 0.
type Usage struct {
	Member      string
	Goroutines  int
	Heap        int // bytes, after a collection
	Descriptors int
	Threads     int
	RSS         int // bytes
	Disk        int // bytes of the data directory
}

// Max returns the maximum of two usages, field by field.
func (u Usage) Max(o Usage) Usage {
	return Usage{
		u.Member, max(u.Goroutines, o.Goroutines), max(u.Heap, o.Heap), max(u.Descriptors, o.Descriptors),
		max(u.Threads, o.Threads), max(u.RSS, o.RSS), max(u.Disk, o.Disk),
	}
}

// Resources checks that no member ends with more than the highest usage at the start, plus a fifth,
// plus a constant. The constants allow for clients that have gathered on one member (descriptors,
// goroutines), for threads that Go starts on slow disks and never ends, for memtables that are
// filling (heap), and for freed pages that Go returns only over minutes (RSS).
func Resources(start, end []Usage) []Violation {
	var base Usage
	for _, u := range start {
		base = base.Max(u)
	}
	var out []Violation
	for _, u := range end {
		for _, part := range []struct {
			name               string
			before, now, spare int
		}{
			{"goroutines", base.Goroutines, u.Goroutines, 60},
			{"bytes of heap", base.Heap, u.Heap, 32 * mib},
			{"descriptors", base.Descriptors, u.Descriptors, 60},
			{"threads", base.Threads, u.Threads, 24},
			{"bytes resident", base.RSS, u.RSS, 96 * mib},
		} {
			if part.before > 0 && part.now > part.before+part.before/5+part.spare {
				out = append(out, violation("resources", nil, "%s has %d %s at the end; the most at the start was %d",
					u.Member, part.now, part.name, part.before))
			}
		}
	}
	return out
}
