package replica

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestReadBarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := make(chan chan error, 8) // each ReadIndex, with the channel for its result
		b := NewReadBarrier(func(context.Context) error {
			result := make(chan error)
			begun <- result
			return <-result
		})
		results := make(chan error, 8)
		read := func(ctx context.Context) {
			go func() { results <- b.Wait(ctx) }()
			synctest.Wait()
		}
		expect := func(when string, rounds, answers int) {
			t.Helper()
			if synctest.Wait(); len(begun) != rounds || len(results) != answers {
				t.Fatalf("%s: %d rounds have begun and %d readers returned, want %d and %d", when, len(begun), len(results), rounds, answers)
			}
		}

		read(t.Context())
		first := <-begun
		leaving, leave := context.WithCancel(t.Context())
		read(leaving)
		read(t.Context())
		read(t.Context())
		expect("during the first round", 0, 0)
		leave()
		if err := <-results; !errors.Is(err, context.Canceled) {
			t.Errorf("the reader that left got %v", err)
		}
		first <- nil
		expect("later readers must not get the first result", 1, 1)
		if err := <-results; err != nil {
			t.Errorf("the first reader got %v", err)
		}

		second, start := <-begun, time.Now()
		read(t.Context())
		third := <-begun // though the second hangs
		if waited := time.Since(start); waited != maxRoundWait {
			t.Errorf("the third round began after %v", waited)
		}
		second <- ErrTimeout
		expect("after the second round", 0, 2)
		third <- nil
		for _, want := range []error{ErrTimeout, ErrTimeout, nil} {
			if err := <-results; !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	})
}
