package ctxtime

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		start := time.Now()
		for _, step := range []struct {
			sleep, ends time.Duration
			alive       bool
		}{{time.Second, time.Second, true}, {time.Hour, 3 * time.Second, false}, {0, 3 * time.Second, false}} {
			if alive := Sleep(ctx, step.sleep); alive != step.alive || time.Since(start) != step.ends {
				t.Errorf("%+v: alive is %v after %v", step, alive, time.Since(start))
			}
		}
	})
}
