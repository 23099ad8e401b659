package clusterreport

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestCallersShareOneRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs := 0
		s := shared[int]{keep: time.Second, run: func() int {
			time.Sleep(2 * time.Second)
			runs++
			return runs
		}}
		expect := func(want int) {
			if got, err := s.get(t.Context()); got != want || err != nil {
				t.Errorf("got run %d (%v), want %d", got, err, want)
			}
		}
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := s.get(impatient); err == nil {
			t.Error("a caller has waited beyond its context")
		}
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() { expect(1) })
		}
		callers.Wait()
		time.Sleep(time.Second - time.Nanosecond)
		expect(1)
		time.Sleep(time.Nanosecond)
		expect(2)
	})
}
