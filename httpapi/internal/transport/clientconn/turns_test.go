package clientconn

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestTurns(t *testing.T) {
	const timeout = 10 * time.Second
	for name, test := range map[string]struct {
		streams, rate int64 // rate is in bytes per timeout
		relayed       bool
		want          time.Duration // in timeouts
	}{
		"a connection that stands still": {12, 0, false, 1},
		"one that trickles":              {12, PieceBytes - 1, false, 1},
		"a slow one":                     {12, 600_000, false, 5},
		"a slow one with more streams":   {100, 600_000, false, 24},
		"a fast one":                     {12, 100 << 20, false, 1},
		"a fast one to a gateway":        {12, 100 << 20, true, relayedTimeouts},
		"a gateway that stands still":    {12, 0, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var turns Turns
				turns.Streams.Store(test.streams)
				turns.Relayed.Store(test.relayed)
				begun, unread := time.Now(), make(chan struct{})
				defer turns.Begin(timeout, func() { close(unread) }).End()
				for next := timeout / 2; ; next = timeout {
					select {
					case <-time.After(next):
						turns.Written.Add(test.rate)
					case <-unread:
						if took := time.Since(begun); took != test.want*timeout {
							t.Errorf("unread after %v, want %v", took, test.want*timeout)
						}
						return
					}
				}
			})
		})
	}
}
