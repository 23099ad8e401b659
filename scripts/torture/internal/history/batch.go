package history

import "time"

// Batch is one request to /v2/batch: checks and sets of keys in one directory. A quorum listing of
// the directory is recorded as a batch that only checks.
type Batch struct {
	Dir     string
	Checks  map[string]string // the value that each key has before the batch, "" if it is absent
	Sets    []*Op             // in order; the Recorder has them too, as single writes
	Outcome Outcome
	Refused bool // the answer said that a check did not hold

	Call, Return time.Duration
}
