package loglimit

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestCounter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Counter
		logged := func(times int, key func(int) string) (numbers []uint) {
			for i := range times {
				if n, log := c.Add(key(i)); log {
					numbers = append(numbers, n)
				}
			}
			return numbers
		}
		probe := func(int) string { return "probe" }
		if got := logged(20, probe); !slices.Equal(got, []uint{1, 2, 4, 8, 16}) {
			t.Errorf("one key: %v", got)
		}
		if got := logged(maxKeys-1+1000, strconv.Itoa); len(got) != maxKeys-1+10 {
			t.Errorf("many keys: %d lines", len(got))
		}
		<-time.After(period) // on the fake clock
		if got := logged(1, probe); !slices.Equal(got, []uint{1}) {
			t.Errorf("in the next minute: %v", got)
		}
	})
}

func TestSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Slow
		for i, step := range []struct {
			pause, took time.Duration
			omitted     uint
			log         bool
		}{
			{0, 300, 0, true}, {0, 599, 0, false}, {0, 300, 0, false}, {0, 600, 2, true}, {period - 1, 600, 0, false}, {1, 300, 1, true},
		} {
			<-time.After(step.pause) // on the fake clock
			if omitted, log := s.Add(step.took); omitted != step.omitted || log != step.log {
				t.Errorf("step %d: %d, %v", i, omitted, log)
			}
		}
	})
}
