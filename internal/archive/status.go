package archive

import "time"

// Status says how far a member's archive reaches.
type Status struct {
	// Age is the time whose changes would be lost with all machines. It stays below 10 seconds while all is well,
	// also on an idle cluster. Until the first base is saved it counts from the start of the Writer.
	Age time.Duration
	// End is the latest moment that can be restored from what this process has saved, or zero.
	End time.Time
	// Failures counts failed requests to the target, and the gaps that a slow target or a lost base has caused.
	Failures uint64
	// Error says what holds the archive up at present, or is "". It may name the target.
	Error string
}
