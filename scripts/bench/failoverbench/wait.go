package main

import (
	"context"
	"errors"
	"time"
)

const (
	// patience limits every wait for a cluster. It is only reached when a trial fails.
	patience = 30 * time.Second
	// setupTimeout limits one attempt of a request that is not measured.
	setupTimeout = 5 * time.Second
)

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// retry calls attempt until it succeeds, or until patience runs out.
func retry(ctx context.Context, attempt func(context.Context) error) error {
	deadline := time.Now().Add(patience)
	for {
		limited, cancel := context.WithTimeout(ctx, setupTimeout)
		err := attempt(limited)
		cancel()
		if err == nil || time.Now().After(deadline) {
			return err
		}
		if ended := pause(ctx, 20*time.Millisecond); ended != nil {
			return errors.Join(err, ended)
		}
	}
}
