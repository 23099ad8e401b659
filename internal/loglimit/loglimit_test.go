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
