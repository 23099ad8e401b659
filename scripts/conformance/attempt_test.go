package main

import (
	"testing"
	"time"
)

func TestOnlyFindingsAfterAPauseAreTriedAgain(t *testing.T) {
	played := func(findings int, slowest time.Duration) attempt {
		return attempt{report: &report{findings: make([]finding, findings)}, slowest: slowest}
	}
	for name, attempts := range map[string][]attempt{
		"a pause without findings":   {played(0, time.Second)},
		"a finding without a pause":  {played(1, time.Millisecond)},
		"a response that never came": {played(1, responseTimeout)},
		"a finding that goes away":   {played(1, time.Second), played(0, time.Second)},
		"a finding that stays":       {played(1, time.Second), played(1, time.Millisecond)},
		"a machine that stays slow":  {played(1, time.Second), played(1, time.Second), played(1, time.Second)},
	} {
		next, discarded := 0, 0
		got, err := conclusive(func() (attempt, error) { next++; return attempts[next-1], nil }, func(attempt) { discarded++ })
		if last := len(attempts) - 1; err != nil || got != attempts[last].report || discarded != last {
			t.Errorf("%s: %d attempts, %d discarded: %v", name, next, discarded, err)
		}
	}
}
