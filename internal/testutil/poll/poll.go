// Package poll lets a test wait for a condition, in real or in simulated time.
package poll

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// Limit is how long a test waits for anything before it fails.
const Limit = time.Minute

// The pause between two tries begins at a millisecond, and doubles up to usualPause. A try may start a process or ask
// a browser, so in a long wait the pause grows further, to a sixteenth of the time so far, and at most to maxPause.
const (
	usualPause = 20 * time.Millisecond
	maxPause   = 200 * time.Millisecond
)

var errFalse = errors.New("still false")

// Until calls condition until it returns true, and fails the test after Limit.
func Until(tb testing.TB, what string, condition func() bool) {
	tb.Helper()
	UntilNil(tb, func() error {
		if condition() {
			return nil
		}
		return fmt.Errorf("%s: %w", what, errFalse)
	})
}

// UntilNil calls check until it returns nil, and fails the test with the last error after Limit.
func UntilNil(tb testing.TB, check func() error) {
	tb.Helper()
	if err := For(Limit, check); err != nil {
		tb.Fatalf("after %v: %v", Limit, err)
	}
}

// For calls check until it returns nil or limit has passed, and returns its last result. It is for goroutines
// that may not fail the test, and for waits that the product itself makes longer than Limit.
func For(limit time.Duration, check func() error) error {
	start := time.Now()
	for pause := time.Millisecond; ; {
		waited := time.Since(start) // read first: a starved test gets a last try
		if err := check(); err == nil || waited > limit {
			return err
		}
		time.Sleep(pause)
		pause = min(2*pause, max(usualPause, waited/16), maxPause)
	}
}
