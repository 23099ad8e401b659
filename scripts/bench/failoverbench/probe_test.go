package main

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// The simulated server loses every request that arrives during an outage, as etcd does when its leader has died.
func TestStallOfEachPacing(t *testing.T) {
	const outage = 232 * time.Millisecond
	for name, tt := range map[string]struct {
		pacing pacing
		want   time.Duration
	}{
		"retrying":    {retrying, interval + 3*attemptTimeout},
		"overlapping": {overlapping, 235 * time.Millisecond},
		"waiting":     {waiting, interval + patience},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now().Add(time.Second + time.Millisecond)
				send := func(ctx context.Context) error {
					if elapsed := time.Since(began); elapsed > 0 && elapsed < outage {
						<-ctx.Done()
					}
					return ctx.Err()
				}
				ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
				defer cancel()
				successes := new(timeline)
				(&probe{pacing: tt.pacing}).run(ctx, send, successes)

				if got := successes.longestGap(began); got != tt.want {
					t.Errorf("the stall is %v, want %v", got, tt.want)
				}
				if got, want := successes.untilFirst(began), tt.want-time.Millisecond; got != want {
					t.Errorf("the first success comes after %v, want %v", got, want)
				}
				if got := successes.longestGap(began.Add(tt.want)); got != interval {
					t.Errorf("after the recovery, the longest gap is %v, want %v", got, interval)
				}
				if successes.succeededAfter(time.Now()) == nil {
					t.Error("a probe that has ended still succeeds")
				}
			})
		})
	}
}
