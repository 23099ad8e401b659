package check

import "time"

// Wait is a client's stay at a barrier. Each client comes to a barrier once.
type Wait struct {
	Barrier      string
	Client       int
	Call, Return time.Duration
	Passed       bool
}

// Barriers checks that nobody has passed a barrier before count clients had come to it.
func Barriers(waits []Wait, count int) (out []Violation) {
	calls := map[string][]time.Duration{}
	for _, w := range waits {
		calls[w.Barrier] = append(calls[w.Barrier], w.Call)
	}
	for _, w := range waits {
		come := 0
		for _, call := range calls[w.Barrier] {
			if call <= w.Return {
				come++
			}
		}
		if w.Passed && come < count {
			out = append(out, violation("barrier", nil, "%d passed %s at %v, when %d of %d had come", w.Client, w.Barrier, w.Return, come, count))
		}
	}
	return out
}
