package v3group

import (
	"testing"
	"time"
)

func TestCountedRevisionsStayFiveMinutes(t *testing.T) {
	age, start := Retention{Revisions: 10}.withDefaults().Age, time.Now()
	var seen timeline
	for _, step := range []struct {
		minute         time.Duration
		revision, aged int64
	}{{0, 100, 0}, {1, 200, 0}, {4, 300, 0}, {5, 300, 100}, {8, 300, 200}, {60, 400, 300}, {65, 400, 400}} {
		if got := seen.advance(start.Add(step.minute*time.Minute), step.revision, age); got != step.aged {
			t.Errorf("in minute %d revision %d is old enough, want %d", step.minute, got, step.aged)
		}
	}
}
