package v3api

import (
	"testing"
	"time"
)

func TestOnlyPeriodicRenewalsWaitForTheBeat(t *testing.T) {
	now := time.Unix(1000, int64(beat/5))
	for name, c := range map[string]struct {
		answered time.Time
		want     time.Duration
	}{
		"the first of a stream": {time.Time{}, 0},
		"right after an answer": {now.Add(-time.Millisecond), 0},
		"on a timer":            {now.Add(-time.Second), beat * 4 / 5},
	} {
		if got := untilBeat(now, c.answered); got != c.want {
			t.Errorf("%s waits %v, want %v", name, got, c.want)
		}
	}
}
